// A clock and timers in nanoseconds since a plan's epoch. setTimeout rounds to milliseconds, so a
// worker thread sleeps until the earliest timer and then wakes the event loop.
"use strict";
const { once } = require("node:events");
const path = require("node:path");
const { Worker } = require("node:worker_threads");

/** @typedef {{due: number, wake: () => void}} Timer */

// The kernel's timer slack and the wake-up of the event loop take at least this long.
const WAKE_NS = 70_000;

class Timers {
  /** A binary heap. @type {Timer[]} */ heap = [];
  cell = new BigInt64Array(new SharedArrayBuffer(8));
  /** When the next check is expected. */ armedFor = Infinity;
  checksNextTurn = false;

  /** @param {number} epochMs */
  constructor(epochMs) {
    this.epochSeconds = Math.floor(epochMs / 1000);
    this.epochNanos = (epochMs % 1000) * 1e6;
    this.epoch = BigInt(epochMs) * 1_000_000n;
  }

  async start() {
    // Without the user's preloads, which execArgv and NODE_OPTIONS may name.
    const options = { workerData: this.cell, execArgv: [], env: {} };
    const worker = new Worker(path.join(__dirname, "timer_thread.js"), options);
    await once(worker, "message");
    worker.on("message", () => {
      this.armedFor = Infinity;
      this.check();
    });
  }

  now() {
    const time = process.hrtime();
    return (time[0] - this.epochSeconds) * 1e9 + (time[1] - this.epochNanos);
  }

  /**
   * Calls `wake` at `due` or later, and never before the event loop has turned.
   * @param {number} due @param {() => void} wake
   */
  add(due, wake) {
    const { heap } = this;
    let at = heap.length;
    while (at > 0 && heap[(at - 1) >> 1].due > due) {
      heap[at] = heap[(at - 1) >> 1];
      at = (at - 1) >> 1;
    }
    heap[at] = { due, wake };
    if (at === 0) this.arm();
  }

  /** Wakes the timers whose `wake` is in this set at once. @param {Set<() => void>} wakes */
  expire(wakes) {
    // A sorted list is a heap.
    this.heap = this.heap.filter(({ wake }) => !wakes.has(wake)).sort((a, b) => a.due - b.due);
    for (const wake of wakes) wake();
  }

  removeFirst() {
    const { heap } = this;
    const last = /** @type {Timer} */ (heap.pop());
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1].due < heap[child].due) child++;
      if (heap[child].due >= last.due) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = last;
  }

  check() {
    const now = this.now();
    while (this.heap.length > 0 && this.heap[0].due <= now) {
      this.heap[0].wake();
      this.removeFirst();
    }
    if (this.heap.length > 0) this.arm();
  }

  checkNow = () => {
    this.checksNextTurn = false;
    this.check();
  };

  arm() {
    if (this.checksNextTurn) return;
    const early = this.heap[0].due - WAKE_NS;
    if (early <= this.now()) {
      this.checksNextTurn = true;
      setImmediate(this.checkNow);
    } else if (early < this.armedFor) {
      this.armedFor = early;
      Atomics.store(this.cell, 0, this.epoch + BigInt(Math.floor(early)));
      Atomics.notify(this.cell, 0);
    }
  }
}

module.exports = { Timers };
