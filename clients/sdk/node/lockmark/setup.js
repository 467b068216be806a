// Turns the handshake into the Setup that an adapter's connect receives.
"use strict";
const { send } = require("./output.js");

/** @param {string} scheme */
function defaultFeatures(scheme) {
  if (scheme.startsWith("redis")) return ["lease"];
  return ["zookeeper", "etcd"].includes(scheme) ? ["session-bound", "session timeout"] : [];
}

/** @param {Record<string, any>} hello @returns {import("./index.d.ts").Setup} */
function setupOf(hello) {
  const { server } = hello;
  const [, host = "", port = 0] = /^\[?(.*?)\]?:(\d+)$/.exec(server.hosts[0]) ?? [];
  return {
    url: hello.target,
    scheme: server.scheme,
    hosts: server.hosts,
    host,
    port: Number(port),
    user: server.user,
    password: server.password,
    path: server.path,
    sentinelUser: server.sentinel_user ?? "",
    sentinelPassword: server.sentinel_password ?? "",
    tls: server.tls,
    tlsVerify: server.tls_verify,
    tlsCa: server.tls_ca ?? "",
    tlsNames: server.tls_names ?? {},
    nat: server.nat ?? {},
    options: hello.options ?? {},
    run: hello.run,
    prefix: hello.prefix,
    instance: hello.instance,
    clients: hello.clients,
    lease: hello.lease_ms || 30000,
    sessionTimeout: hello.session_ms || 10000,
    connectTimeout: hello.within_ms || 5000,
    features: new Set(["server-side wait", ...defaultFeatures(server.scheme)]),
    version: "",
    label: "",
    alive: (alive) => void send({ alive: Boolean(alive) }),
  };
}

/**
 * Returns the names in `options`, and removes each from that set when it is read. A Proxy would
 * break adapters that pass the options to structuredClone or to a worker.
 * @param {Record<string, string>} options
 */
function trackReads(options) {
  const unread = new Set(Object.keys(options));
  const values = { ...options };
  for (const name of unread) {
    Object.defineProperty(options, name, {
      get() {
        unread.delete(name);
        return values[name];
      },
      set(value) {
        values[name] = value;
      },
    });
  }
  const print = { value: () => ({ ...options }) };
  Object.defineProperty(options, Symbol.for("nodejs.util.inspect.custom"), print);
  return unread;
}

module.exports = { setupOf, trackReads };
