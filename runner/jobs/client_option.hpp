// --client: selects the user's adapter file or a shipped client as the lock.
#pragma once

#include <string>
#include <vector>

namespace lockmark::cli {

struct chosen_client {
  std::string name;  // as the user wrote it
  std::string lock;
  std::vector<std::string> options;  // job settings, such as "options.client=my_lock.py"

  bool is_file() const { return lock == "exec/lock"; }
  // The lock and the options as job settings.
  std::vector<std::string> settings() const;
};

// `given` is an existing file, or a shipped client as NAME or NAME@VERSION. Throws usage_error.
chosen_client read_client(const std::string& given);
// Also throws if a client is given twice.
std::vector<chosen_client> read_clients(const std::vector<std::string>& given);

}  // namespace lockmark::cli
