// The worker of timers.js. It sleeps until the time in the shared cell, and then posts a message.
"use strict";
const { parentPort, workerData } = require("node:worker_threads");

/** Nanoseconds of process.hrtime, or 0 without a timer. @type {BigInt64Array} */
const cell = workerData;

parentPort?.postMessage("ready");
for (;;) {
  const due = Atomics.load(cell, 0);
  const left = due === 0n ? Infinity : Number(due - process.hrtime.bigint()) / 1e6;
  if (left > 0) Atomics.wait(cell, 0, due, left);
  else if (Atomics.compareExchange(cell, 0, due, 0n) === due) parentPort?.postMessage(0);
}
