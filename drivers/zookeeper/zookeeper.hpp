// The locks on ZooKeeper: the rows of `lockmark list`.
#pragma once

#include "drivers/zookeeper/backend.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::zookeeper {

lock_kind persistent();       // persistent.cpp
lock_kind ephemeral();        // ephemeral.cpp
lock_kind sequential();       // sequential.cpp
lock_kind semaphore_mutex();  // semaphore.cpp
lock_kind semaphore();        // semaphore.cpp
lock_kind read();             // sequential.cpp
lock_kind write();            // sequential.cpp
lock_kind multi();            // multi.cpp

}  // namespace lockmark::zookeeper
