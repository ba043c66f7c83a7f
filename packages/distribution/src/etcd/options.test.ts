import { nodeClock, nodeTimers } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import { etcdDefaults, resolveEtcdOptions } from './options.js';

const clock = nodeClock();
const parts = {
  id: 'a', endpoints: ['http://127.0.0.1:2379'], founders: ['a'], clock, timers: nodeTimers(clock),
};

it('takes the defaults of what is not given', () => {
  expect(resolveEtcdOptions({ ...parts, leaseMs: 5_000 }))
    .toEqual({ ...etcdDefaults, ...parts, leaseMs: 5_000 });
});

it.each<[object, string]>([
  [{ id: '' }, 'id has 0 characters, must have 1 to 128'],
  [{ founders: ['a', ''] }, 'a founder has 0 characters, must have 1 to 128'],
  [{ founders: 'ab' }, 'founders is ab, must be a list of ids'],
  [{ endpoints: 'http://x' }, 'endpoints must be a list'],
  [{ retryMs: '8' }, 'retryMs is "8", must be an integer'],
  [{ endpoints: [] }, 'endpoints.length is 0, must be an integer 1 to 64'],
  [{ endpoints: ['127.0.0.1:2379'] }, 'endpoint 127.0.0.1:2379 is none: write http://HOST:PORT'],
  [{ endpoints: ['https://root:hun/ter@x'] }, 'endpoint https://…@x is none'],
  [{ endpoints: ['https://:hunter2@x'] }, 'endpoint https://…@x is none'],
  [{ endpoints: ['http://x?password=hunter2'] }, 'endpoint http://x?… is none'],
  [{ endpoints: ['ws://x'] }, 'endpoint ws://x is none'],
  [{ endpoints: ['http://x/v3'] }, 'endpoint http://x/v3 is none'],
  [{ prefix: '' }, 'prefix has 0 characters, must have 1 to 1024'],
  [{ user: 'ada' }, 'user and password go together, and one of them is missing'],
  [{ user: 'ada', password: 123_456 }, 'user and password must be texts'],
  [{ tls: { cert: 'cert.pem' } }, 'tls has no PEM texts that fit together'],
  [{ warn: 'stderr' }, 'warn must be a function'],
  [{ tls: { ca: '' } }, 'tls has no PEM texts that fit together'],
  [
    { tls: {}, endpoints: ['https://a:1', 'http://b:1'] },
    'tls is given, and the endpoint http://b:1 would be used without it',
  ],
  [{ tls: { rejectUnauthorized: false } }, 'tls: unknown option rejectUnauthorized'],
  [{ leaseMs: 1_000 }, 'leaseMs is 1000, must be an integer 1500 to 2147483648'],
  [{ requestMs: 0 }, 'requestMs is 0, must be an integer 1 to 600000'],
  [{ retryMs: 0 }, 'retryMs is 0, must be an integer 1 to 60000'],
  [{ retainedMax: 0 }, 'retainedMax is 0, must be an integer 1 to 16777216'],
  [{ commandBytesMax: 0 }, 'commandBytesMax is 0, must be an integer 1 to 16777216'],
  [{ retainedBytesMax: 10 }, 'retainedBytesMax is 10, must be an integer 1048576 to 33554432'],
  [{ leaseWaitersMax: -1 }, 'leaseWaitersMax is -1, must be an integer 0 to 1048576'],
  [{ pendingMax: 0 }, 'pendingMax is 0, must be an integer 1 to 1048576'],
  [{ random: 1 }, 'etcd: unknown option random; known are id, endpoints'],
])('DISTRIBUTION_OPTION_INVALID: %j', (options, message) => {
  expect(() => resolveEtcdOptions({ ...parts, ...options })).toThrow(expect.objectContaining({
    code: 'DISTRIBUTION_OPTION_INVALID', message: expect.stringContaining(message) as string,
  }));
});
