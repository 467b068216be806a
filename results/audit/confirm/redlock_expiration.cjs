// node-redlock measures a lock's expiration from the first attempt, not from the successful one.
"use strict";
// @ts-expect-error: installed only at run time
const Redis = require("ioredis");
// @ts-expect-error: installed only at run time
const { default: Redlock } = require("redlock");

async function main() {
  const redis = new Redis(`redis://${process.argv[2]}`);
  const redlock = new Redlock([redis]);
  const name = `confirm-${process.pid}`;
  await redlock.acquire([name], 1200);
  const lock = await redlock.acquire([name], 1000);
  const remaining = lock.expiration - Date.now();
  const ttl = await redis.pttl(name);
  console.log(`the new lock reports ${remaining} ms left, and its key expires in ${ttl} ms`);
  const extension = await lock.extend(1000).then(() => "success", String);
  console.log(`extend: ${extension}`);
  process.exit(remaining <= 0 && ttl > 0 ? 0 : 1);
}

main();
