/** The lookup of a connection's host name. Node calls a socket connecting also during that. */
import dns from 'node:dns';
import type { LookupFunction } from 'node:net';

/** For one connection. */
export class Lookup {
  /** True while the resolver has been asked and has not answered. */
  isOpen = false;

  /** For a socket's option `lookup`. */
  readonly lookup: LookupFunction = (host, options, answer) => {
    this.isOpen = true;
    dns.lookup(host, options, (...result) => {
      this.isOpen = false;
      answer(...result);
    });
  };
}
