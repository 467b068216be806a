// redis-semaphore's Mutex, which refreshes its lease in the background. With the option
// declare_watchdog=false, the adapter omits that feature, as a user might by mistake.
// @ts-nocheck: lockmark provides the modules when it starts this file.
"use strict";
const { Redis } = require("ioredis");
const lockmark = require("lockmark");
const { Mutex } = require("redis-semaphore");

let redis, lockTimeout;

lockmark.run({
  async connect(setup) {
    redis = new Redis({ host: setup.host, port: setup.port, password: setup.password });
    await redis.ping();
    lockTimeout = setup.lease;
    if (setup.options.declare_watchdog !== "false") setup.features.add("watchdog");
  },

  async acquire(call) {
    // With an acquireTimeout of 0, the library would not try at all.
    const limit = call.wait > 0 ? { acquireTimeout: call.wait } : { acquireAttemptsLimit: 1 };
    const onLockLost = () => call.lost();
    const mutex = new Mutex(redis, call.name, { lockTimeout, onLockLost, ...limit });
    return (await mutex.tryAcquire()) && mutex;
  },

  release: (mutex) => mutex.release(),
});
