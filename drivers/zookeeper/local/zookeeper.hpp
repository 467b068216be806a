// Common to the topologies of ZooKeeper.
#pragma once

#include "deploy/local/servers.hpp"

namespace lockmark::local {

// srvr; ready once it reports its mode, which needs a quorum.
probe zookeeper_probe(std::string tls_folder = "");

extern const setting_rules zookeeper_setting_rules;  // zookeeper_settings.cpp

}  // namespace lockmark::local
