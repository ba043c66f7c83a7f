/** Where a node looks for others, as parts. */
import { dns as byName, seedFile as inFile, seeds as inList } from '@ganglion/distribution';

import { nodePart } from './part.js';
import type { NodePart, PartFactory } from './part.js';
import { invalid, requireKnown } from './refusals.js';
import { schemeOf } from './transport.js';

/** A fixed list of addresses. */
export const seeds: PartFactory<'discovery', readonly string[]> =
  nodePart('discovery', import.meta.url, 'seeds', inList);

/** What is known before the start: a file may be corrected while a node waits. */
export function fixedSeedsOf({ module, name, options }: NodePart<'discovery'>): readonly string[] {
  const isList = module === import.meta.url && name === 'seeds' && Array.isArray(options);
  return isList ? options.filter((seed) => typeof seed === 'string') : [];
}

/** All addresses of a name, with the scheme of this node's own. */
export const dns: PartFactory<'discovery', { readonly host: string; readonly port: number }> =
  nodePart('discovery', import.meta.url, 'dns', (options, { listen }) => {
    requireKnown('dns', options, ['host', 'port']);
    const protocol = schemeOf(listen);
    if (protocol === 'unix')
      throw invalid(`dns gives hosts and ports, and this node listens at ${listen}`);
    return byName(options.host, options.port, { protocol });
  });

/** One address a line. The file may change at any time. */
export const seedFile: PartFactory<'discovery', { readonly path: string }> =
  nodePart('discovery', import.meta.url, 'seedFile', (options) => {
    requireKnown('seedFile', options, ['path']);
    return inFile(options.path);
  });
