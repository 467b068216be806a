// The adapter as requests and cycles see it: connected, and with an acquire and a release.
"use strict";
const { inspect } = require("node:util");
const { Errors, refusal } = require("./errors.js");
const { AwaitCheck } = require("./missing_await.js");
const { send } = require("./output.js");
const { ScopedLock } = require("./scoped.js");
const { setupOf, trackReads } = require("./setup.js");
const { traceOf } = require("./stack.js");

/** @typedef {import("./index.d.ts").Call<any>} Call */

const PROTOCOL = 3;
const LONGEST_LEASE_MS = 24 * 3600 * 1000;

/** @param {unknown} handle */
const isGrant = (handle) => handle !== undefined && handle !== null && handle !== false;
/** @param {unknown} owned the result of a release or a renewal */
const isDisowned = (owned) => owned !== undefined && !owned;
/** @param {unknown} ms */
const isLease = (ms) => typeof ms === "number" && ms >= 1 && ms <= LONGEST_LEASE_MS;

class Lock {
  /** @param {any} adapter @param {Record<string, any>} hello */
  constructor(adapter, hello) {
    this.adapter = adapter;
    this.hello = hello;
    this.setup = setupOf(hello);
    this.errors = new Errors([this.setup.password, this.setup.sentinelPassword]);
    /** The adapter itself, unless it is scoped. @type {import("./index.d.ts").Adapter<any>} */
    this.calls = adapter;
    this.awaitCheck = new AwaitCheck((message) => this.errors.fail(message));
  }

  async connect() {
    const { adapter, setup, errors } = this;
    if (!adapter) return errors.fail(`${process.argv[1]}: lockmark.run needs an adapter object`);
    if (adapter.renew) setup.features.add("renewable");
    const unread = trackReads(setup.options);
    try {
      await adapter.connect?.(setup);
    } catch (error) {
      return errors.fail(traceOf(error));
    }
    if (!adapter.acquire && typeof adapter.withLock === "function") {
      const isReentrant = () => setup.features.has("reentrant");
      this.calls = new ScopedLock(adapter, isReentrant, (message) => errors.fail(message));
      this.awaitCheck.callsLeft = 0;
    }
    for (const method of /** @type {const} */ (["acquire", "release"])) {
      if (typeof this.calls[method] === "function") continue;
      const advice = "define acquire and release, or withLock";
      return errors.fail(`${process.argv[1]}: the adapter has no ${method} function; ${advice}`);
    }
    if (setup.fixedLease !== undefined) {
      if (!isLease(setup.fixedLease)) {
        const expected = "expected a number of milliseconds, from 1 ms to 24 hours";
        return errors.fail(`setup.fixedLease is ${inspect(setup.fixedLease)}; ${expected}`);
      }
      setup.fixedLease = Math.round(setup.fixedLease);
      setup.features.add("lease");
    }
    send({
      ready: true,
      protocol: PROTOCOL,
      features: [...setup.features],
      version: setup.version || undefined,
      label: setup.label || undefined,
      fixed_lease_ms: setup.fixedLease,
      unread_options: [...unread],
      wipes: Boolean(adapter.wipe),
    });
  }

  /** @param {Call} call */
  acquire(call) {
    if (this.awaitCheck.wantsCall) return this.watchAcquire(call);
    return this.calls.acquire(call);
  }

  // A separate method, because a closure in acquire would cost every call an allocation.
  /** @param {Call} call */
  watchAcquire(call) {
    return this.awaitCheck.watch(() => this.calls.acquire(call));
  }

  /** The outcome of an acquire that returned no handle. */
  notGranted() {
    return refusal(this.setup.features.has("server-side wait") ? "deadline" : "busy");
  }
}

module.exports = { Lock, isDisowned, isGrant };
