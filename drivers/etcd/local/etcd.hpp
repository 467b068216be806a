// Common to the topologies of etcd.
#pragma once

#include "deploy/local/servers.hpp"

namespace lockmark::local {

probe etcd_probe();  // of its health, for which it reads from a majority

extern const setting_rules etcd_setting_rules;  // etcd_settings.cpp

}  // namespace lockmark::local
