/** Frames that tell a node nothing which it would not make of their sender being gone. */
import { readExit } from '../exit-event.js';
import { reasonNumber } from '../phases.js';
import { FAILURE } from '../reply.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';

const NODE_LOST = reasonNumber('nodeLost');

/** See the file's header. A leave waits for none of them: their node may just have died. */
export function isNeedless(kind: number, { detail = 0 }: Partial<Frame>): boolean {
  switch (kind) {
    case FrameKind.behaviour: // only for the sake of a later frame
    case FrameKind.departing:
    case FrameKind.pause: return true;
    case FrameKind.exit:
    case FrameKind.end: return detail === NODE_LOST;
    case FrameKind.unlink: return detail !== 0 && readExit(detail).reason === 'nodeLost';
    case FrameKind.reply: return detail === FAILURE;
    default: return false;
  }
}
