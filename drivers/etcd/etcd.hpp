// The locks on etcd: the rows of `lockmark list`.
#pragma once

#include "drivers/etcd/backend.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::etcd {

lock_kind mutex();         // mutex.cpp
lock_kind lock_service();  // lock_service.cpp
lock_kind rw();            // rw.cpp
lock_kind rw_read();       // rw.cpp

}  // namespace lockmark::etcd
