// The privileges that a lock needs: as a GRANT statement, and as a check on the server.
#pragma once

#include <string>

#include "drivers/mysql/connection/route.hpp"
#include "drivers/mysql/connection/tables.hpp"

namespace lockmark::mysql {

std::string grant_statement(const route& way, const table& rows);

// Throws no_server, naming each missing privilege. Changes nothing, and works before the table
// exists. CREATE is not checked.
task<void> check_privileges(connection& c, const route& way, const table& rows,
                            time_point deadline);

}  // namespace lockmark::mysql
