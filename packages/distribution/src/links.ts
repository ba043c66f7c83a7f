/** Ordered links between nodes, without membership and consensus (decision 0046). */
export { links } from './links/links.js';
export type { Links } from './links/links.js';
