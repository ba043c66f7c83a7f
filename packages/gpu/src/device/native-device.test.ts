import { beforeEach, expect, it } from 'vitest';
import type { NativeDevice, NativeDriver } from '../contract/device.js';
import { fakeDriver } from '../fixtures/native-driver.js';
import { nativeDevice } from './native-device.js';

/** What all drivers of the addon have in common, on the fake of CUDA. */

const found = await fakeDriver('cuda');
const driver = found as NativeDriver; // nothing runs where it is a reason
beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));

it('closes a device whose first use fails', () => {
  let opened: NativeDevice | undefined;
  const open = nativeDevice({
    backend: 'tested', driver, device: 0,
    writerFor: (native) => {
      opened = native;
      throw Object.assign(new Error('in a trial'), { code: 'DEVICE_OUT_OF_MEMORY' });
    },
  });
  expect(open).toThrow(expect.objectContaining({ code: 'GPU_OUT_OF_MEMORY' }));
  expect(() => opened?.synchronize()).toThrow('the device is closed');
});
