// Splits an adapter's withLock(call, hold) into an acquire and a release.
"use strict";
const { AsyncResource } = require("node:async_hooks");

/** @typedef {import("./index.d.ts").Call<any>} Call */

const NOT_AWAITED =
  `${process.argv[1]}: withLock returned without waiting for hold(); ` +
  "add the missing await or return";

/** `await` calls the `then` of a subclass, so this shows whether anybody waits for the hold. */
class WatchedPromise extends Promise {
  isAwaited = false;

  /** @param {any[]} handlers @returns {Promise<any>} */
  then(...handlers) {
    this.isAwaited = true;
    return super.then(...handlers);
  }
}

/** One call of withLock, which stays in progress from the acquire to the release. */
class Scope {
  /** @type {"acquiring" | "holding" | "releasing" | "ended"} */ state = "acquiring";
  /** What the adapter passed to hold(). @type {unknown} */ value;
  /** The async context inside the library's callback. @type {AsyncResource | undefined} */ context;
  /** @type {(() => void) | undefined} */ stopListening;
  /** @type {((value?: undefined) => void) | undefined} */ leave;
  /** Repeats how withLock ended during the hold. @type {(() => boolean) | undefined} */ early;
  /** A release cannot be repeated, because withLock has ended. */ isSpent = false;
  /** The result of hold(), until the adapter is proven. @type {WatchedPromise | undefined} */
  watched;
  /** Whether withLock returned before the event loop had turned. */ isHasty = false;

  /**
   * @param {ScopedLock} lock @param {Call} call
   * @param {(result: any) => void} resolve @param {(error: unknown) => void} reject
   */
  constructor(lock, call, resolve, reject) {
    this.lock = lock;
    this.call = call;
    // These settle the acquire, and later the release.
    this.resolve = resolve;
    this.reject = reject;
    this.turn = lock.turn;
  }

  async run() {
    try {
      const result = await this.lock.adapter.withLock(this.call, (value) => this.hold(value));
      this.returned(result);
    } catch (error) {
      this.threw(error);
    }
  }

  /** @param {unknown} value @returns {Promise<undefined>} */
  hold(value) {
    if (this.state !== "acquiring") {
      if (this.isHasty && !this.watched) this.lock.fail(NOT_AWAITED);
      // The adapter has stopped waiting, so the library should release its late grant.
      return Promise.resolve(undefined);
    }
    this.state = "holding";
    this.value = value;
    if (this.lock.isReentrant()) this.context = new AsyncResource("lockmark.hold");
    if (value instanceof AbortSignal) this.listenTo(value);
    this.resolve(this);
    if (this.lock.isProven) return new Promise((resolve) => (this.leave = resolve));
    return (this.watched = new WatchedPromise((resolve) => (this.leave = resolve)));
  }

  /** @param {AbortSignal} signal */
  listenTo(signal) {
    const { lost } = this.call;
    if (signal.aborted) return lost();
    signal.addEventListener("abort", lost);
    this.stopListening = () => signal.removeEventListener("abort", lost);
  }

  /** @param {unknown} result */
  returned(result) {
    const was = this.end();
    this.isHasty = !this.lock.isProven && this.turn === this.lock.turn;
    if (was === "acquiring") return this.resolve(undefined);
    const isUnawaited = this.watched?.isAwaited === false;
    if (isUnawaited || (was === "holding" && this.isHasty && result !== false)) {
      this.lock.fail(NOT_AWAITED);
    }
    if (was === "releasing") {
      this.lock.isProven = true;
      return this.resolve(typeof result === "boolean" ? result : undefined);
    }
    this.early = () => false;
    this.call.lost();
  }

  /** @param {unknown} error */
  threw(error) {
    if (this.end() !== "holding") return this.reject(error);
    this.early = () => {
      throw error;
    };
    this.call.lost();
  }

  end() {
    const was = this.state;
    this.state = "ended";
    this.stopListening?.();
    return was;
  }

  release() {
    this.isSpent = true;
    // Some libraries abort their signal after a normal release.
    this.stopListening?.();
    if (this.early) return this.early();
    this.state = "releasing";
    return new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
      this.leave?.();
    });
  }
}

/** Has the acquire, release and renew of an ordinary adapter. Its handles are scopes. */
class ScopedLock {
  /** Whether withLock has once lasted until the release. */ isProven = false;
  turn = 0;

  /**
   * @param {import("./index.d.ts").ScopedAdapter<any>} adapter
   * @param {() => boolean} isReentrant @param {(message: string) => void} fail
   */
  constructor(adapter, isReentrant, fail) {
    this.adapter = adapter;
    this.isReentrant = isReentrant;
    this.fail = fail;
  }

  /** @param {Call} call */
  acquire(call) {
    /** @type {Scope | undefined} */
    const outer = call.handle;
    call.handle = outer?.value;
    if (!this.isProven) setImmediate(() => this.turn++);
    return new Promise((resolve, reject) => {
      const scope = new Scope(this, call, resolve, reject);
      // Reentrant libraries recognize the owner by its AsyncLocalStorage.
      const context = outer?.state === "holding" && outer.context;
      if (context) context.runInAsyncScope(scope.run, scope);
      else scope.run();
    });
  }

  /** @param {Scope} scope */
  release(scope) {
    return scope.release();
  }

  /** @param {Scope} scope @param {Call} call */
  async renew(scope, call) {
    call.handle = scope.value;
    try {
      return await this.adapter.renew?.(scope.value, call);
    } finally {
      scope.value = call.handle;
      call.handle = scope;
    }
  }
}

module.exports = { Scope, ScopedLock };
