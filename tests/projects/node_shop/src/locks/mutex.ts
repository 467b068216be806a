import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Redis } from "ioredis";
import { RELEASE } from "@shop/locks/scripts.js";

export class Mutex {
  private readonly owner = randomUUID();

  constructor(
    private readonly redis: Redis,
    private readonly key: string,
    private readonly leaseMs: number,
  ) {}

  async tryAcquire(waitMs: number): Promise<boolean> {
    const deadline = performance.now() + waitMs;
    while (!(await this.redis.set(this.key, this.owner, "PX", this.leaseMs, "NX"))) {
      if (performance.now() >= deadline) return false;
      await sleep(5);
    }
    return true;
  }

  async release(): Promise<boolean> {
    return (await this.redis.eval(RELEASE, 1, this.key, this.owner)) === 1;
  }
}
