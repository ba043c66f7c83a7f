/** Tells a run's observer how far it is. Reads the store, so that no step waits for a report. */
import type { Clock } from '@ganglion/runtime/contract';

import type { RunEvent } from '../contract.js';
import type { TrainingDefinition } from '../definition/definition.js';
import type { RunPlan } from '../store/run-plan.js';
import type { Store } from '../store/store.js';
import { StepRate } from './rate.js';

/** Time from one report to the next. */
export const REPORT_MS = 200;

/** What progress is read from, and told to. */
export interface ProgressParts {
  readonly definition: Pick<TrainingDefinition, 'batch' | 'epochs'>;
  readonly plan: Pick<RunPlan, 'steps' | 'stepsPerEpoch'>;
  readonly store: Store;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly observer: { onEvent(event: RunEvent): void };
}

/** See the file's header. */
export class Progress {
  readonly #parts: ProgressParts;
  readonly #rate = new StepRate();
  #reported: number;
  #hasDiverged = false;

  constructor(parts: ProgressParts) {
    this.#parts = parts;
    this.#reported = parts.store.committed;
    this.#rate.mark(this.#reported, parts.clock.monotonicMs());
  }

  /** 0 before the first report. */
  get samplesPerSecond(): number {
    return this.#rate.stepsPerSecond * this.#parts.definition.batch;
  }

  /** Steps that take about so long, at least one; undefined before the first report. */
  stepsIn(ms: number): number | undefined {
    const perSecond = this.#rate.stepsPerSecond;
    return perSecond === 0 ? undefined : Math.max(1, Math.round((perSecond * ms) / 1_000));
  }

  /** Reports while `piece` takes the steps up to `to`, and when it has. Settles as that does. */
  async during<T>(piece: Promise<T>, to: number): Promise<T> {
    const { store } = this.#parts;
    const ended = Promise.allSettled([piece]).then(() => true);
    for (;;) {
      const next = this.#reported + (this.stepsIn(REPORT_MS) ?? Infinity);
      if (next >= to || await Promise.race([ended, store.waitFor(next)])) break;
      this.#report();
    }
    store.endWait();
    const result = await piece;
    this.#report();
    return result;
  }

  #report(): void {
    const { plan, definition: { epochs }, store, clock, observer } = this.#parts;
    const step = store.committed;
    if (step === this.#reported) return;
    const rate = this.#rate;
    rate.mark(step, clock.monotonicMs());
    const progress = {
      step,
      steps: plan.steps,
      epoch: Math.min(Math.ceil(step / plan.stepsPerEpoch), epochs),
      epochs,
      loss: this.#meanLoss(step),
      samplesPerSecond: this.samplesPerSecond,
      remainingMs: rate.isSteady ? ((plan.steps - step) / rate.stepsPerSecond) * 1_000 : undefined,
    };
    this.#reported = step;
    observer.onEvent({ kind: 'progress', progress });
  }

  /** Of the steps since the last report. */
  #meanLoss(to: number): number {
    let sum = 0;
    for (let step = this.#reported + 1; step <= to; step += 1) {
      const loss = this.#parts.store.lossOf(step);
      if (!Number.isFinite(loss)) this.#diverge(step, loss);
      sum += loss;
    }
    return sum / (to - this.#reported);
  }

  /** Says so once. The run goes on, as IEEE 754 has it. */
  #diverge(step: number, loss: number): void {
    if (this.#hasDiverged) return;
    this.#hasDiverged = true;
    const text = `the loss of step ${step} is ${loss}; is the learning rate too high?`;
    this.#parts.observer.onEvent({ kind: 'note', text });
  }
}
