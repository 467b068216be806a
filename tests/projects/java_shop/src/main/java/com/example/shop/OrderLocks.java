package com.example.shop;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import lombok.RequiredArgsConstructor;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.stereotype.Service;

/** Lets one server at a time work on an order. */
@Service
@RequiredArgsConstructor
public class OrderLocks {
  private static final RedisScript<Boolean> UNLOCK =
      RedisScript.of(new ClassPathResource("unlock.lua"), Boolean.class);

  private final StringRedisTemplate redis;
  private final LockSettings settings;

  /** Returns the owner's token, or null if the order stays locked. */
  public String tryLock(String order, Duration wait, Duration lease) throws InterruptedException {
    String owner = UUID.randomUUID().toString();
    long deadline = System.nanoTime() + wait.toNanos();
    while (!redis.opsForValue().setIfAbsent(order, owner, lease)) {
      if (System.nanoTime() >= deadline) return null;
      Thread.sleep(settings.retryPause().toMillis());
    }
    return owner;
  }

  public boolean unlock(String order, String owner) {
    return redis.execute(UNLOCK, List.of(order), owner);
  }

  /** Skips the task if the order stays locked. */
  public void executeLocked(String order, Duration wait, Duration lease, Runnable task)
      throws InterruptedException {
    String owner = tryLock(order, wait, lease);
    if (owner == null) return;
    try {
      task.run();
    } finally {
      unlock(order, owner);
    }
  }
}
