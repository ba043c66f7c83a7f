/** How requests reach etcd: over Node's HTTP, or in a simulation over its network. */
import { once } from 'node:events';
import { Agent as HttpAgent, request as requestHttp } from 'node:http';
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { Agent as HttpsAgent, request as requestHttps } from 'node:https';
import type { EtcdTls } from './options.js';

export interface HttpRequest {
  readonly method: 'GET' | 'POST';
  readonly endpoint: string;
  readonly path: string;
  /** Is sent as JSON. */
  readonly body: object | undefined;
  /** Of a login; empty for none. */
  readonly token: string;
}

export interface HttpResponse {
  readonly status: number | undefined;
  /** Its text as it comes. Throws if it breaks off. */
  readonly parts: AsyncIterable<string>;
}

/** A request under way. */
export interface HttpExchange {
  /** Rejects if none comes. */
  readonly response: Promise<HttpResponse>;
  /** Breaks it off; the server may carry it out all the same. */
  destroy(): void;
}

/** Keeps the connection of an exchange that is over for a later one. */
export interface Http {
  send(request: HttpRequest): HttpExchange;
  /** Ends the connections that wait for a request. */
  dropIdle(): void;
  /** Breaks all exchanges off. */
  close(): void;
}

async function responseOf(request: ClientRequest): Promise<HttpResponse> {
  const [response] = await once(request, 'response') as [IncomingMessage];
  return { status: response.statusCode, parts: response.setEncoding('utf8') };
}

/** @param tls for endpoints that are `https` */
export function nodeHttp(tls?: EtcdTls): Http {
  const http = new HttpAgent({ keepAlive: true });
  // Said here, because an environment variable can change the default.
  const https = new HttpsAgent({ keepAlive: true, ...tls, rejectUnauthorized: true });
  const open = new Set<ClientRequest>();
  return {
    send: ({ method, endpoint, path, body, token }) => {
      const url = new URL(path, endpoint);
      const headers: OutgoingHttpHeaders = { 'content-type': 'application/json' };
      if (token !== '') headers['authorization'] = token;
      const request = url.protocol === 'https:'
        ? requestHttps(url, { method, headers, agent: https })
        : requestHttp(url, { method, headers, agent: http });
      open.add(request);
      request.once('close', () => open.delete(request));
      // Whoever waits for the answer is told; it may have failed before, or after its end.
      request.on('error', () => undefined);
      request.end(body === undefined ? undefined : JSON.stringify(body));
      return { response: responseOf(request), destroy: () => void request.destroy() };
    },
    dropIdle: () => {
      for (const { freeSockets } of [http, https])
        for (const socket of Object.values(freeSockets).flat()) socket?.destroy();
    },
    close: () => {
      for (const request of open) request.destroy();
      http.destroy();
      https.destroy();
    },
  };
}
