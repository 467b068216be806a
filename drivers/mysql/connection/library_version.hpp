// The versions of the client libraries that the driver can use.
//
// The driver reads a few fields of the libraries' MYSQL structure, and limits.cpp replaces one
// entry of MariaDB's method table. These are declared in mysql.h, but are not documented. The
// library that is loaded may differ from the one that lockmark was built with, so it is checked at
// run time.
//
// Versions are numbers as mysql_get_client_version() returns them: 30410 is 3.4.10. Each function
// throws usage_error if the version cannot be used.
#pragma once

namespace lockmark::mysql {

void check_mariadb_version(unsigned long loaded);

// TLS is configured differently in versions 3.3 and 3.4, and the choice is made at compile time.
void check_mariadb_tls_version(unsigned long loaded, unsigned long built_with);

void check_mysql_version(unsigned long loaded, unsigned long built_with);

}  // namespace lockmark::mysql
