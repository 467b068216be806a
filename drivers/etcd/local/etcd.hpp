// Common to the topologies of etcd.
#pragma once

#include "deploy/local/servers.hpp"

namespace lockmark::local {

plan etcd_tls(site& where);  // etcd_tls.cpp

probe etcd_probe();  // of its health, for which it reads from a majority

// An etcd without its settings.
server_spec etcd_server(site& where, std::string name);

extern const setting_rules etcd_setting_rules;  // etcd_settings.cpp

}  // namespace lockmark::local
