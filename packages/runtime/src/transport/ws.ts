/** Transport over WebSockets. Their code is imported at the first use (decision 0046). */
import type { Transport } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { parseHostPort } from './addresses.js';
import type { Place } from './addresses.js';
import { resolveSecuredTransportOptions } from './options.js';
import type { SecuredTransportOptions } from './options.js';

/**
 * A transport over WebSockets; addresses are `ws://host:port`, or `wss://host:port` with
 * `security`. Port 0 is any that is free.
 * @throws RuntimeError RUNTIME_OPTION_INVALID
 */
export function wsTransport(given: SecuredTransportOptions = {}): Transport {
  const options = resolveSecuredTransportOptions('ws transport', given);
  const parse = (address: string): Place => {
    const place = parseHostPort(address, options.security === undefined ? 'ws' : 'wss');
    if (URL.canParse(address)) return place;
    throw new RuntimeError('RUNTIME_TRANSPORT_ADDRESS', `${address} names no host`);
  };
  return {
    name: 'ws',
    frameBytesMax: options.frameBytesMax,
    async listen(address, accept) {
      const place = parse(address);
      const { listen } = await import('./web-sockets.js');
      return listen(place, address, accept, options);
    },
    async connect(address, handler) {
      const place = parse(address);
      const { connect } = await import('./web-sockets.js');
      return connect(place, address, handler, options);
    },
  };
}
