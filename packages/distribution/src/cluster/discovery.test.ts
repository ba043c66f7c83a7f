import { withoutLogin } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { describe, expect, it } from 'vitest';
import { dns, seedFile, seeds } from './discovery.js';
import { SeedList } from './seed-list.js';

const resolve = async () => [{ address: '10.0.0.1' }, { address: 'fd00::1' }];

describe('discovery', () => {
  it('by a name gives all its addresses with the port', async () => {
    expect(await dns('nodes.internal', 7420, { resolve }).find()).toEqual([
      'ws://10.0.0.1:7420', 'ws://[fd00::1]:7420',
    ]);
    expect(await dns('nodes.internal', 7420, { resolve, protocol: 'tcp' }).find()).toContain(
      'tcp://10.0.0.1:7420');
    expect(() => dns('nodes.internal', 0)).toThrow('port is 0, must be an integer 1 to 65535');
  });

  it('shows no password', () => {
    expect(seeds(['tcp://ada:hunter2@a:1', 'tcp://b:2']).name)
      .toBe('the seeds tcp://…@a:1, tcp://b:2');
    expect(() => dns('ada:hunter2@a', 1)).toThrow(/^host is …@a, must be a name alone$/);
  });

  it('by a file gives one address a line', async () => {
    const file = seedFile('nodes', async () => '# ours\ntcp://a:1 # the first\n\n  tcp://b:2\r\n');
    expect(await file.find()).toEqual(['tcp://a:1', 'tcp://b:2']);
  });

  it('by a file leaves a login whole, so that errors can hide it', async () => {
    const file = seedFile('nodes', async () => 'tcp://me:sec#ret@a:1\t# old');
    expect(await file.find()).toEqual(['tcp://me:sec#ret@a:1']);
  });

  it.each([
    ['tcp://me:sec #ret@a:1', 'tcp://…@a:1'],
    ['me:s@c:1 #r #et@a:1', '…@a:1'],
    ['tcp://me:1234 #ret@a:1', 'tcp://…@a:1'],
    ['tcp://me:1234 # ret@a:1 # old', 'tcp://…@a:1'],
    ['tcp://me:123456 # and so@a', 'tcp://…@a'],
    ['tcp://a:1 # by ssh ada@shop:22', 'tcp://a:1'],
    ['tcp://a:1 #ada@shop', 'tcp://a:1'],
    ['tcp://a:1 # ask ada@shop', 'tcp://a:1'],
    ['unix:/a #ada@shop', 'unix:/a'],
  ])('by a file tells a password from a comment in %j', async (line, shown) => {
    expect((await seedFile('nodes', async () => line).find()).map(withoutLogin)).toEqual([shown]);
  });
});

describe('the list of seeds', () => {
  it('leaves out the node itself, and keeps what it has where there is no answer', async () => {
    const { clock, advance } = virtualTime();
    const answers = [['a', 'b', 'b', 'c'], new Error('no such host')];
    const find = async (): Promise<readonly string[]> => {
      const answer = answers.shift() ?? [];
      if (answer instanceof Error) throw answer;
      return answer;
    };
    const list = new SeedList({ name: 'the friends', find }, 'a', clock);
    await list.refresh();
    expect(list.addresses).toEqual(['b', 'c']);
    await list.refresh();
    expect(answers).toHaveLength(1); // it was asked just now
    advance(1_000);
    await list.refresh();
    expect(list.addresses).toEqual(['b', 'c']);
    expect(list.account).toBe('the friends (no such host)');
    expect(new SeedList(seeds(['a']), 'a', clock).account).toBe('the seeds a');
    expect(new SeedList(seeds([]), 'a', clock).account).toMatch(/^nobody: give this node seeds/);
  });
});
