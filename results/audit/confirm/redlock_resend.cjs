// After a lost reply, node-redlock's retries are refused by the key that the same call has set.
"use strict";
const { spawn } = require("node:child_process");
const { createInterface } = require("node:readline");
// @ts-expect-error: installed only at run time
const Redis = require("ioredis");
// @ts-expect-error: installed only at run time
const { default: Redlock } = require("redlock");

async function main() {
  const relay = spawn("python3", ["relay.py", process.argv[2]]);
  const lines = createInterface(relay.stdout)[Symbol.asyncIterator]();
  const readLine = async () => (await lines.next()).value;
  const direct = new Redis(`redis://${process.argv[2]}`);
  const redlock = new Redlock([new Redis(`redis://127.0.0.1:${await readLine()}`)]);
  const name = `confirm-${process.pid}`;
  await (await redlock.acquire([name], 60000)).release(); // loads the scripts

  relay.stdin.write(`lose-reply ${name}\n`);
  console.log(await readLine());
  const start = Date.now();
  const acquiring = redlock.acquire([name], 60000).then(() => "success", String);
  console.log(await readLine());
  await new Promise((resolve) => setTimeout(resolve, 500));
  const ttl = await direct.pttl(name);
  console.log(`there is no other client, and the key expires in ${ttl} ms`);
  const result = await acquiring;
  console.log(`acquire after ${Date.now() - start} ms: ${result}`);
  process.exit(ttl > 0 && result.includes("quorum") ? 0 : 1);
}

main();
