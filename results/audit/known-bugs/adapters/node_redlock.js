// node-redlock 4 or 5 on one Redis server. The library limits a wait by a number of retries.
// @ts-nocheck: the libraries are installed only when the script runs.
"use strict";
const { Redis } = require("ioredis");
const lockmark = require("lockmark");
const library = require("redlock");

const Redlock = library.default ?? library;
const Failure = library.ExecutionError ?? library.LockError;
const RETRY_DELAY_MS = 200;
let redlock;

function falseOnFailure(error) {
  if (error instanceof Failure) return false;
  throw error;
}

function granted(lock, call) {
  call.valid = lock.expiration - Date.now();
  return (call.handle = lock);
}

lockmark.run({
  async connect(setup) {
    const redis = new Redis({ host: setup.host, port: setup.port, password: setup.password });
    await redis.ping();
    redlock = new Redlock([redis], { retryDelay: RETRY_DELAY_MS, retryJitter: 0 });
    setup.features.add("validity");
  },

  acquire(call) {
    const acquire = redlock.lockWithOptions ?? redlock.acquire;
    const retryCount = Math.max(1, Math.ceil(call.wait / RETRY_DELAY_MS));
    return acquire
      .call(redlock, [call.name], call.lease, { retryCount })
      .then((lock) => granted(lock, call), falseOnFailure);
  },

  renew: (lock, call) =>
    lock.extend(call.lease).then((extended) => granted(extended, call), falseOnFailure),

  release: (lock) => redlock.release(lock).then(() => true, falseOnFailure),
});
