/** Addresses of transports over sockets. */
import { RuntimeError } from '../errors.js';

/** Where a socket listens or connects to. */
export type Place =
  | { readonly host: string; readonly port: number }
  | { readonly path: string };

/** Bytes that the smallest system has for the path of a Unix socket. */
const UNIX_PATH_BYTES_MAX = 103;

function malformed(message: string): RuntimeError {
  return new RuntimeError('RUNTIME_TRANSPORT_ADDRESS', message);
}

/**
 * An address as people may see it. No transport takes a user or password, but one may be given,
 * before an `@` or behind a `?`. A secret, which has at least 16 bytes, may be given in its place.
 */
export function withoutLogin(address: string): string {
  if (/^[^:.]{16,}$/.test(address)) return `<${address.length} characters, perhaps a secret>`;
  const isPath = address.startsWith('unix:/') && !address.includes('://');
  if (isPath) return address;
  // With a ? before an @, either side may be the password.
  if (/\?.*@/s.test(address)) return address.replace(/^(\w+:\/\/)?.*/s, '$1…');
  return address.replace(/^(\w+:\/\/)?.*@/s, '$1…@').replace(/\?.+/s, '?…');
}

/**
 * Reads `scheme://host:port`; an IPv6 address is in brackets.
 * @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS
 */
export function parseHostPort(address: string, scheme: string): Place {
  const [, found, v6, name, digits] =
    /^(\w+):\/\/(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(address) ?? [];
  const port = Number(digits);
  if (found === scheme && port <= 65_535) return { host: v6 ?? name ?? '', port };
  throw malformed(`${withoutLogin(address)} is not ${scheme}://host:port with a port up to 65535`);
}

/**
 * Reads `unix:/path`.
 * @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS
 */
export function parseUnixPath(address: string): Place {
  const path = address.slice('unix:'.length);
  const shown = withoutLogin(address);
  const isFile = !path.endsWith('/') && !path.includes('\0');
  if (shown !== address || !address.startsWith('unix:/') || !isFile) {
    throw malformed(`${JSON.stringify(shown)} is not unix:/path`);
  }
  const bytes = Buffer.byteLength(path);
  if (bytes > UNIX_PATH_BYTES_MAX) {
    const limit = `a socket's path has at most ${UNIX_PATH_BYTES_MAX}`;
    throw malformed(`${path} has ${bytes} bytes, ${limit}`);
  }
  return { path };
}

/** The address with the port that was really bound. */
export function withPort(address: string, port: number): string {
  return address.replace(/:\d+$/, `:${port}`);
}
