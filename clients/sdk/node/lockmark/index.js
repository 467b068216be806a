// Connects a lock client to lockmark. index.d.ts describes the API.
// Loading this module redirects process.stdout to standard error, because the protocol needs
// standard output for itself.
"use strict";
const readline = require("node:readline");

/** @typedef {import("./index.d.ts").Adapter} Adapter */
/** @typedef {import("./index.d.ts").Setup} Setup */
/** @typedef {Record<string, any>} Message */

const CLOSE_MS = 2000;
const writeReply = process.stdout.write.bind(process.stdout);
process.stdout.write = process.stderr.write.bind(process.stderr);

const now = () => process.hrtime.bigint();
/** @param {Message} message */
const send = (message) => writeReply(JSON.stringify(message) + "\n");
/** @param {string} why */
const refusal = (why) => ({ outcome: "refused", why });

class Refused extends Error {
  /** @param {string} why */
  constructor(why) {
    super(why);
    this.why = why;
  }
}

/** @param {string} scheme */
function defaultFeatures(scheme) {
  if (scheme.startsWith("redis")) return ["lease"];
  return ["zookeeper", "etcd"].includes(scheme) ? ["session-bound", "session timeout"] : [];
}

/** @param {Message} hello @returns {Setup} */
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

class Call {
  /** @type {unknown} */ handle;
  /** @type {number | bigint | undefined} */ token;
  /** @type {number | undefined} */ valid;
  // Creates its signal on first use, which keeps calls that ignore it cheap.
  controller = new AbortController();
  cancelled = false;
  wasLost = false;

  // A property, so that an adapter can pass it to a library as a callback.
  lost = () => {
    this.wasLost = true;
    if (this.holds && this.acceptsLost) send({ lost: this.request.key, client: this.client });
  };

  /**
   * @param {Message} request @param {string} prefix @param {bigint} received
   * @param {boolean} acceptsLost
   */
  constructor(request, prefix, received, acceptsLost) {
    this.acceptsLost = acceptsLost;
    this.holds = request.op !== "acquire"; // an acquire: its grant has been sent
    this.request = request;
    this.received = received;
    this.key = request.name ?? "";
    this.name = prefix + this.key;
    this.client = request.client;
    this.shared = request.shared ?? false;
    this.lease = request.lease_ms;
    this.wait = request.wait_ms;
    this.grace = request.grace_ms;
    this.place = `${this.client}/${this.shared}/${this.key}`;
  }

  get signal() {
    return this.controller.signal;
  }

  grantSent() {
    this.holds = true;
    if (this.wasLost) this.lost();
  }

  /** @param {any} error */
  wasCancelledWith(error) {
    const isAbort = (/** @type {any} */ e) => e?.name === "AbortError" || e?.code === "ABORT_ERR";
    return this.cancelled && (isAbort(error) || isAbort(error?.cause));
  }
}

/** Turns requests into adapter calls and their results into replies. */
class Session {
  /** @type {Map<string, unknown[]>} */ handles = new Map();
  /** @type {Map<number, Call>} */ cancellable = new Map();
  // The latest release of each client.
  /** @type {Map<number, {place: string, handle: unknown}>} */ released = new Map();
  /** @type {Map<number, Promise<void>>} */ lastCalls = new Map();

  /** @param {Adapter} adapter @param {Message} hello */
  constructor(adapter, hello) {
    this.adapter = adapter;
    this.setup = setupOf(hello);
    this.acceptsLost = hello.accepts?.includes("lost") ?? false;
  }

  async connect() {
    const { adapter, setup } = this;
    if (adapter.renew) setup.features.add("renewable");
    try {
      await adapter.connect?.(setup);
    } catch (error) {
      send({ failed: this.describe(error) });
      return;
    }
    const names = { version: setup.version || undefined, label: setup.label || undefined };
    send({ ready: true, protocol: 2, features: [...setup.features], ...names });
  }

  /** @param {unknown} error */
  describe(error) {
    const passwords = [this.setup.password, this.setup.sentinelPassword].filter(Boolean);
    return passwords.reduce((text, password) => text.replaceAll(password, "***"), String(error));
  }

  /** @param {Message} request @param {bigint} received */
  accept(request, received) {
    if (request.op === "cancel") {
      const waiting = this.cancellable.get(request.id);
      if (!waiting) return;
      waiting.cancelled = true;
      waiting.controller.abort();
      return;
    }
    const call = new Call(request, this.setup.prefix, received, this.acceptsLost);
    if (request.op === "acquire" || request.op === "release") {
      this.cancellable.set(request.id, call);
    }
    const previous = this.lastCalls.get(call.client) ?? Promise.resolve();
    this.lastCalls.set(call.client, previous.then(() => this.serve(call)));
  }

  /** @param {Call} call */
  async serve(call) {
    const began = now();
    const { token, ...reply } = await this.invoke(call).catch((e) => this.failure(call, e));
    const ended = now();
    this.cancellable.delete(call.request.id);
    // JSON.stringify cannot write 64-bit integers.
    const start = JSON.stringify({ id: call.request.id, ...reply }).slice(0, -1);
    const times = `"received":${call.received},"began":${began},"ended":${ended},"sent":${now()}`;
    writeReply(`${start},${token === undefined ? "" : `"token":${token},`}${times}}\n`);
    if (call.request.op === "acquire" && reply.outcome === "granted") call.grantSent();
  }

  /** @param {Call} call @param {unknown} error @returns {Message} */
  failure(call, error) {
    if (error instanceof Refused && error.why !== "cancelled") return refusal(error.why);
    if (error instanceof Refused || call.wasCancelledWith(error)) {
      if (call.request.op !== "release") return refusal("cancelled");
      return { outcome: "doubt", why: "lost", cancelled: true };
    }
    const text = this.describe(error);
    console.error(`${call.request.op}: ${text}`);
    return { outcome: "doubt", why: "lost", error: text };
  }

  /** @param {Call} call @returns {Promise<Message>} */
  async invoke(call) {
    const { op, names } = call.request;
    if (op === "wipe") {
      await this.adapter.wipe?.(names.map((/** @type {string} */ key) => this.setup.prefix + key));
      return { outcome: "granted" };
    }
    const held = this.handles.get(call.place) ?? [];
    call.handle = held.at(-1);
    if (op === "acquire") return this.acquire(call, held);
    if (held.length === 0) {
      const old = call.request.old_handle ? this.released.get(call.client) : undefined;
      if (!old || old.place !== call.place) return { ...refusal("not_owner"), called: false };
      call.handle = old.handle;
    }
    const owned = await (op === "renew" ? this.renew(call, held) : this.release(call, held));
    if (owned !== undefined && !owned) return refusal("not_owner");
    const reply = op === "renew" ? this.grant(call) : { outcome: "granted" };
    return owned === undefined ? { ...reply, confirmed: false } : reply;
  }

  /** @param {Call} call @param {unknown[]} held */
  async acquire(call, held) {
    const { features } = this.setup;
    const handle = call.cancelled ? undefined : await this.adapter.acquire(call);
    if (handle === undefined || handle === null || handle === false) {
      if (call.cancelled) return refusal("cancelled");
      return refusal(features.has("server-side wait") ? "deadline" : "busy");
    }
    this.handles.set(call.place, features.has("reentrant") ? [...held, handle] : [handle]);
    return this.grant(call);
  }

  /** @param {Call} call @param {unknown[]} held */
  async renew(call, held) {
    if (!this.adapter.renew) throw new Error("the adapter has no renew function");
    const owned = await this.adapter.renew(call.handle, call);
    if (held.length > 0) held[held.length - 1] = call.handle;
    else this.released.set(call.client, { place: call.place, handle: call.handle });
    return owned;
  }

  /** @param {Call} call @param {unknown[]} held */
  async release(call, held) {
    if (call.cancelled) throw new Refused("cancelled");
    const owned = await this.adapter.release(call.handle, call);
    this.released.set(call.client, { place: call.place, handle: call.handle });
    held.pop();
    if (held.length === 0) this.handles.delete(call.place);
    return owned;
  }

  /** @param {Call} call @returns {Message} */
  grant(call) {
    const { features } = this.setup;
    const assumed = features.has("lease") && !features.has("watchdog") ? call.lease : undefined;
    const valid = call.valid === undefined ? assumed : Math.floor(call.valid);
    const token = call.token === undefined ? undefined : BigInt(call.token);
    return { outcome: "granted", token, valid_ms: valid };
  }
}

/** @param {Adapter} adapter */
function run(adapter) {
  /** @type {Session | undefined} */
  let session;
  const lines = readline.createInterface({ input: process.stdin });
  lines.on("line", (line) => {
    const received = now();
    const request = JSON.parse(line);
    if (!session) {
      session = new Session(adapter, request);
      session.connect();
    } else if (request.op === "close") {
      lines.close();
    } else {
      session.accept(request, received);
    }
  });
  lines.once("close", async () => {
    setTimeout(() => process.exit(0), CLOSE_MS);
    try {
      await (session && adapter.close?.());
    } catch (error) {
      console.error(`close: ${session?.describe(error)}`);
    }
    process.exit(0);
  });
}

module.exports = { run, Refused };
