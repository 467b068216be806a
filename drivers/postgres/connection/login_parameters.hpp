// Combines a target with libpq's environment variables and service file. The target takes
// precedence, then the service, then the environment, as in libpq. A target with
// "environment=ignore" uses neither.
#pragma once

#include <map>
#include <string>

#include "harness/job/target/target.hpp"

namespace lockmark::postgres {

// By libpq's keyword. An empty value keeps libpq from reading the environment for that keyword.
using login_parameters = std::map<std::string, std::string, std::less<>>;

// Always has sslmode. Has user and dbname only if they were chosen somewhere. Opens no connection.
// Throws usage_error for a security parameter that cannot be honored.
login_parameters resolve_parameters(const config::target& t);

// The security settings that the target takes from this machine's environment or service file, as
// the parameters of a URL that would have the same effect elsewhere.
login_parameters inherited_security(const config::target& t);

// Whether the installed libpq has this parameter.
bool libpq_supports(const std::string& keyword);

// The parameters as a libpq connection string. It contains the password.
std::string to_conninfo(const login_parameters& parameters);

}  // namespace lockmark::postgres
