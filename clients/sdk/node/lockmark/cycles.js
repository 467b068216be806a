// Runs planned cycles; see docs/reference/adapter-cycles.md. This is the measured path, so a cycle
// without a hold allocates only its two calls, and awaits nothing but the adapter.
"use strict";
const { setImmediate: nextTurn } = require("node:timers/promises");
const { refusal } = require("./errors.js");
const { isDisowned, isGrant } = require("./lock.js");
const { sendLine } = require("./output.js");
const { Timers } = require("./timers.js");

/**
 * @typedef {[number: number, client: number, start: number, key: string, hold: number,
 *   waitMs: number, shared: boolean]} Cycle
 * @typedef {Record<string, any>} Message
 */

const [START, GRANTED, FAILED, GAVE_UP, RELEASING, RELEASED, SKIPPED] = [0, 1, 2, 3, 4, 5, 6];
const UNAVAILABLE_PAUSE_NS = 10e6;
const TURN_NS = 500_000;

const ignore = () => {};
/** Never aborted. It is replaced with each batch, which frees what adapters have attached to it. */
let idleSignal = /** @type {AbortSignal | undefined} */ (undefined);

class Call {
  /**
   * @param {Cycle} cycle @param {string} name @param {number} client @param {number} lease
   * @param {number} wait @param {number} grace @param {unknown} handle
   */
  constructor(cycle, name, client, lease, wait, grace, handle) {
    this.key = cycle[3];
    this.name = name;
    this.client = client;
    this.shared = cycle[6];
    this.lease = lease;
    this.wait = wait;
    this.grace = grace;
    this.handle = handle;
    /** @type {number | bigint | undefined} */ this.token = undefined;
    /** @type {number | undefined} */ this.valid = undefined;
    this.lost = ignore;
  }

  get signal() {
    return (idleSignal ??= Object.assign(new AbortController().signal, {
      addEventListener: ignore,
    }));
  }
}

/** Array.shift takes linear time on a long array. @template T */
class Queue {
  /** @type {T[]} */ items = [];
  head = 0;

  /** @param {T} item */
  push(item) {
    if (this.head > 0 && this.head * 2 >= this.items.length) {
      this.items = this.items.slice(this.head);
      this.head = 0;
    }
    this.items.push(item);
  }

  shift() {
    return this.head < this.items.length ? this.items[this.head++] : undefined;
  }
}

/** Cycles that wait for a client, or clients that wait for a cycle. */
class Line {
  /** @type {Queue<Cycle>} */ cycles = new Queue();
  /** @type {Queue<Client>} */ idle = new Queue();

  /** @param {Cycle} cycle */
  add(cycle) {
    const client = this.idle.shift();
    if (!client) return this.cycles.push(cycle);
    client.next = cycle;
    client.wakeFromIdle();
  }
}

class Client {
  /** The cycle that this client has taken but not started. @type {Cycle | undefined} */ next;
  /** Set while it sleeps. @type {(() => void) | undefined} */ wake;
  wakeFromIdle = ignore;
  isHurried = false;
  /** The end of the previous cycle, or NaN before the first. */ ended = NaN;

  /** @param {Plan} plan @param {number} number @param {Line} line */
  constructor(plan, number, line) {
    this.plan = plan;
    this.number = number;
    this.line = line;
  }

  /** @returns {Promise<void>} */
  waitForCycle() {
    this.line.idle.push(this);
    return new Promise((resolve) => (this.wakeFromIdle = resolve));
  }

  /** @param {number} due @returns {Promise<void>} */
  sleepUntil(due) {
    return new Promise((resolve) => {
      this.wake = () => {
        this.wake = undefined;
        resolve();
      };
      this.plan.timers.add(due, this.wake);
    });
  }

  /** @param {Cycle} cycle @param {number} now */
  dueTimeOf(cycle, now) {
    if (this.plan.isOpen) return cycle[2];
    return (Number.isNaN(this.ended) ? now : this.ended) + cycle[2];
  }

  async run() {
    const { plan, number } = this;
    const { lock, timers, leaseMs, graceMs } = plan;
    const { errors, calls } = lock;
    for (let now = timers.now(); ; ) {
      if (plan.starvesEventLoop(now)) await nextTurn();
      const cycle = (this.next ??= this.line.cycles.shift());
      if (!cycle) {
        await this.waitForCycle();
        now = timers.now();
        continue;
      }
      const due = this.dueTimeOf(cycle, now);
      if (due > now && due > timers.now()) {
        await this.sleepUntil(due);
        now = timers.now();
        if (this.next !== cycle) continue; // discarded
      }
      this.next = undefined;
      this.isHurried = false;

      const name = lock.setup.prefix + cycle[3];
      let call = new Call(cycle, name, number, leaseMs, cycle[5], graceMs, undefined);
      let handle;
      now = timers.now();
      plan.record(START, number, now, cycle[0]);
      const deadline = now + cycle[5] * 1e6;
      for (let failures = 0; ; failures++) {
        let failure;
        try {
          handle = await lock.acquire(call);
          now = timers.now();
          errors.worked.acquire = true;
          if (isGrant(handle)) {
            plan.record(GRANTED, number, now, plan.tokenOf(call));
            break;
          }
          failure = lock.notGranted();
        } catch (error) {
          now = timers.now();
          failure = errors.outcomeOf("acquire", error);
        }
        handle = undefined;
        plan.record(FAILED, number, now, failure);
        const retryAt = now + plan.pauseAfter(failure.why, failures);
        const retries = retryAt < deadline && !this.isHurried;
        if (retries) await this.sleepUntil(retryAt);
        now = timers.now();
        if (!retries || this.isHurried) {
          plan.record(GAVE_UP, number, now, 0);
          break;
        }
        const waitMs = Math.max(0, Math.floor((deadline - now) / 1e6));
        call = new Call(cycle, name, number, leaseMs, waitMs, graceMs, undefined);
      }

      if (handle !== undefined) {
        if (cycle[4] > 0 && !this.isHurried) await this.sleepUntil(now + cycle[4]);
        call = new Call(cycle, name, number, leaseMs, graceMs, 0, handle);
        /** @type {Message | 0} */
        let result;
        // The exclusion check needs this event in the list before the library is called.
        plan.record(RELEASING, number, timers.now(), 0);
        try {
          const owned = await calls.release(handle, call);
          now = timers.now();
          errors.worked.release = true;
          result = isDisowned(owned) ? refusal("not_owner") : 0;
        } catch (error) {
          now = timers.now();
          result = errors.outcomeOf("release", error);
        }
        plan.record(RELEASED, number, now, result);
      }
      this.ended = now;
    }
  }
}

class Plan {
  /** @type {unknown[]} */ events = [];
  hasBigToken = false;
  /** When the pending probe of the event loop was queued, or else when the last one ran. */
  probedAt = 0;
  isProbing = false;

  /** @param {import("./lock.js").Lock} lock @param {Message} request */
  constructor(lock, request) {
    this.lock = lock;
    lock.awaitCheck.usesHooks = false;
    this.timers = new Timers(request.epoch_ms);
    /** @type {boolean} */ this.isOpen = request.open;
    /** @type {number} */ this.leaseMs = request.lease_ms;
    /** @type {number} */ this.graceMs = request.grace_ms;
    /** @type {number[][]} */ this.pauses = request.retry_ns ?? [];
    this.pausesUsed = this.pauses.map(() => 0);
    this.lines = Array.from({ length: this.isOpen ? 1 : lock.setup.clients }, () => new Line());
    this.clients = Array.from(
      { length: lock.setup.clients },
      (_, number) => new Client(this, number, this.lines[this.isOpen ? 0 : number]),
    );
  }

  /** @param {Message} request */
  async start(request) {
    await this.timers.start();
    for (const client of this.clients) client.run();
    this.reply(request);
  }

  /** @param {Message} request */
  accept(request) {
    if (request.discard || request.hurry) this.discard(request.hurry);
    for (const cycle of request.cycles ?? []) this.lines[this.isOpen ? 0 : cycle[1]].add(cycle);
    idleSignal = undefined;
    this.reply(request);
  }

  /** @param {boolean} hurries */
  discard(hurries) {
    const now = this.timers.now();
    /** @type {Set<() => void>} */
    const wakes = new Set();
    for (const client of this.clients) {
      if (client.wake && (client.next || hurries)) wakes.add(client.wake);
      if (client.next) this.record(SKIPPED, client.number, now, client.next[0]);
      client.next = undefined;
      if (hurries) client.isHurried = true;
    }
    for (const { cycles } of this.lines) {
      for (let cycle; (cycle = cycles.shift()); ) this.record(SKIPPED, 0, now, cycle[0]);
    }
    this.timers.expire(wakes);
  }

  /** @param {Message} request */
  reply(request) {
    const until = this.timers.now();
    const { events, hasBigToken } = this;
    this.events = [];
    this.hasBigToken = false;
    // JSON.stringify cannot write a BigInt.
    const list = hasBigToken
      ? `[${events.map((value) => (typeof value === "bigint" ? value : JSON.stringify(value)))}]`
      : JSON.stringify(events);
    sendLine(`{"id":${request.id},"until":${until},"events":${list}}`);
  }

  /** @param {number} type @param {number} client @param {number} time @param {unknown} value */
  record(type, client, time, value) {
    this.events.push(type, client, time, value);
  }

  /** @param {Call} call */
  tokenOf({ token }) {
    if (token === undefined) return 0;
    if (Number.isSafeInteger(token)) return token;
    const big = BigInt(token);
    if (big <= Number.MAX_SAFE_INTEGER) return Number(big);
    this.hasBigToken = true;
    return big;
  }

  /** Infinity if the acquire is not retried. @param {string} why @param {number} earlierFailures */
  pauseAfter(why, earlierFailures) {
    if (why !== "busy" && why !== "unavailable") return Infinity;
    const index = Math.min(earlierFailures, this.pauses.length - 1);
    const row = this.pauses[index];
    const pause = row?.length ? row[this.pausesUsed[index]++ % row.length] : undefined;
    return why === "busy" ? (pause ?? Infinity) : Math.max(pause ?? 0, UNAVAILABLE_PAUSE_NS);
  }

  /**
   * A lock without I/O runs entirely in microtasks, which would keep out requests and timers. Other
   * locks let the probe run in time, so they never yield.
   * @param {number} now
   */
  starvesEventLoop(now) {
    if (now - this.probedAt < TURN_NS) return false;
    if (this.isProbing) return true;
    this.isProbing = true;
    this.probedAt = now;
    setImmediate(this.probe);
    return false;
  }

  probe = () => {
    this.isProbing = false;
    this.probedAt = this.timers.now();
  };
}

module.exports = { Plan };
