// Serves requests for single calls, and keeps the handles between them.
"use strict";
const { Refused, refusal } = require("./errors.js");
const { isDisowned, isGrant } = require("./lock.js");
const { send, sendLine } = require("./output.js");
const { Scope } = require("./scoped.js");

/** @typedef {Record<string, any>} Message */

const now = () => process.hrtime.bigint();

class Call {
  /** @type {unknown} */ handle;
  /** @type {number | bigint | undefined} */ token;
  /** @type {number | undefined} */ valid;
  /** Created on first use. @type {AbortController | undefined} */ controller;
  cancelled = false;
  wasLost = false;

  // A property, so that an adapter can pass it to a library as a callback.
  lost = () => {
    this.wasLost = true;
    if (this.holds) send({ lost: this.request.key, client: this.client });
  };

  /** @param {Message} request @param {string} prefix @param {bigint} received */
  constructor(request, prefix, received) {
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
    this.controller ??= new AbortController();
    if (this.cancelled) this.controller.abort();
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

class Requests {
  /** @type {Map<string, unknown[]>} */ handles = new Map();
  /** @type {Map<number, Call>} */ cancellable = new Map();
  // The latest release of each client.
  /** @type {Map<number, {place: string, handle: unknown}>} */ released = new Map();
  /** @type {Map<number, Promise<void>>} */ lastCalls = new Map();

  /** @param {import("./lock.js").Lock} lock */
  constructor(lock) {
    this.lock = lock;
    this.setup = lock.setup;
  }

  /** @param {Message} request @param {bigint} received */
  accept(request, received) {
    if (request.op === "cancel") {
      const waiting = this.cancellable.get(request.id);
      if (!waiting) return;
      waiting.cancelled = true;
      waiting.controller?.abort();
      return;
    }
    const call = new Call(request, this.setup.prefix, received);
    if (request.op === "acquire" || request.op === "release") {
      this.cancellable.set(request.id, call);
    }
    const previous = this.lastCalls.get(call.client) ?? Promise.resolve();
    this.lastCalls.set(call.client, previous.then(() => this.serve(call)));
  }

  /** @param {Call} call */
  async serve(call) {
    const began = now();
    let ended, result;
    try {
      result = await this.invoke(call);
      ended = now();
    } catch (error) {
      ended = now();
      result = this.failure(call, error);
    }
    const { token, ...reply } = result;
    this.cancellable.delete(call.request.id);
    // JSON.stringify cannot write 64-bit integers.
    const start = JSON.stringify({ id: call.request.id, ...reply }).slice(0, -1);
    const times = `"received":${call.received},"began":${began},"ended":${ended},"sent":${now()}`;
    sendLine(`${start},${token === undefined ? "" : `"token":${token},`}${times}}`);
    if (call.request.op === "acquire" && reply.outcome === "granted") call.grantSent();
  }

  /** @param {Call} call @param {unknown} error @returns {Message} */
  failure(call, error) {
    if (error instanceof Refused && error.why !== "cancelled") return refusal(error.why);
    if (error instanceof Refused || call.wasCancelledWith(error)) {
      if (call.request.op !== "release") return refusal("cancelled");
      return { outcome: "doubt", why: "lost", cancelled: true };
    }
    return this.lock.errors.outcomeOf(call.request.op, error);
  }

  /** @param {Call} call @returns {Promise<Message>} */
  async invoke(call) {
    const { op, names } = call.request;
    if (op === "wipe") {
      const { prefix } = this.setup;
      await this.lock.adapter.wipe?.(names.map((/** @type {string} */ key) => prefix + key));
      this.lock.errors.worked.wipe = true;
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
    if (call.handle instanceof Scope && call.handle.isSpent) {
      if (op === "release") this.forget(call, held);
      return { ...refusal("not_owner"), called: false };
    }
    const owned = await (op === "renew" ? this.renew(call, held) : this.release(call, held));
    if (isDisowned(owned)) return refusal("not_owner");
    const reply = op === "renew" ? this.grant(call) : { outcome: "granted" };
    return owned === undefined ? { ...reply, confirmed: false } : reply;
  }

  /** @param {Call} call @param {unknown[]} held */
  async acquire(call, held) {
    const { features } = this.setup;
    const handle = call.cancelled ? undefined : await this.lock.acquire(call);
    this.lock.errors.worked.acquire = true;
    if (!isGrant(handle)) return call.cancelled ? refusal("cancelled") : this.lock.notGranted();
    this.handles.set(call.place, features.has("reentrant") ? [...held, handle] : [handle]);
    return this.grant(call);
  }

  /** @param {Call} call @param {unknown[]} held */
  async renew(call, held) {
    if (!this.lock.adapter.renew) throw new Error("the adapter has no renew function");
    const owned = await this.lock.calls.renew?.(call.handle, call);
    this.lock.errors.worked.renew = true;
    if (held.length > 0) held[held.length - 1] = call.handle;
    else this.released.set(call.client, { place: call.place, handle: call.handle });
    return owned;
  }

  /** @param {Call} call @param {unknown[]} held */
  async release(call, held) {
    if (call.cancelled) throw new Refused("cancelled");
    const owned = await this.lock.calls.release(call.handle, call);
    this.lock.errors.worked.release = true;
    this.forget(call, held);
    return owned;
  }

  /** @param {Call} call @param {unknown[]} held */
  forget(call, held) {
    this.released.set(call.client, { place: call.place, handle: call.handle });
    held.pop();
    if (held.length === 0) this.handles.delete(call.place);
  }

  /** @param {Call} call @returns {Message} */
  grant(call) {
    const { features } = this.setup;
    const lease = this.setup.fixedLease ?? call.lease;
    const assumed = features.has("lease") && !features.has("watchdog") ? lease : undefined;
    const valid = call.valid === undefined ? assumed : Math.floor(call.valid);
    const token = call.token === undefined ? undefined : BigInt(call.token);
    return { outcome: "granted", token, valid_ms: valid };
  }
}

module.exports = { Requests };
