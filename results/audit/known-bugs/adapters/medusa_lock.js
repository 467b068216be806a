// Medusa's Redis locking provider. `execute` gets no timeout, so the library chooses the lease.
// @ts-nocheck: lockmark provides the modules when it starts this file.
"use strict";
const { RedisLockingProvider } = require("@medusajs/locking-redis/dist/services/redis-lock");
const { Redis } = require("ioredis");
const lockmark = require("lockmark");

let provider;

lockmark.run({
  async connect(setup) {
    const redisClient = new Redis({ host: setup.host, port: setup.port, password: setup.password });
    await redisClient.ping();
    provider = new RedisLockingProvider({ redisClient, prefix: "" });
  },

  async withLock(call, hold) {
    // `execute` reads this setting before its first await, and waits for at least 1 s.
    provider.waitLockingTimeout = call.wait / 1000;
    try {
      await provider.execute(call.name, hold);
    } catch (error) {
      if (error.message === "Timed-out acquiring lock.") return false;
      throw error;
    }
  },
});
