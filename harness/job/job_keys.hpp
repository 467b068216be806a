// The keys of a job. Each is declared once, in job_keys.cpp, together with how every command and
// external clients treat it. A declaration that omits a part of the treatment does not compile.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::config {

// Whether a stored run with another value still counts as a run of the same job. The keys that
// select the lock, or say how long and how often to measure, may differ.
enum class key_comparison : std::uint8_t { must_match, may_differ };

// What takes the place of the user's value. Commands then report that the setting has no effect.
enum class key_replacement : std::uint8_t {
  never_replaced = 0,
  by_burst = 1,
  by_stages = 2,
  by_trace = 4,       // resolving a job with a trace changes the value
  by_trace_rows = 8,  // the value stays, but each request of the trace has its own
  by_search = 16,     // lockmark capacity
};

constexpr key_replacement operator|(key_replacement a, key_replacement b) {
  return static_cast<key_replacement>(std::to_underlying(a) | std::to_underlying(b));
}

// Whether an external client can honor the key while it runs planned cycles by itself.
struct key_planning {
  // True if the job needs a request for each call instead. Null if the key never requires that.
  bool (*needs_calls)(const job&);
  // If several keys need calls, results name the one with the lowest rank.
  int rank;
};

// A new key is saved only if it is changed, so that the saved form of other jobs stays the same.
enum class key_saving : std::uint8_t { always_saved, saved_if_changed };

// What the value may contain. This decides what is hidden when a job is shown or stored, and what
// --resume asks about before it uses a folder from elsewhere.
enum class key_content : std::uint8_t {
  ordinary,
  trace_path,
  target_url,
  column_mapping,
  fault_commands,
  lock_options,
};

struct job_key : option<job> {
  job_key(option<job> row, key_comparison compared, key_replacement replaced, key_planning planned,
          key_saving saved, key_content contains)
      : option<job>(std::move(row)),
        comparison(compared),
        replacement(replaced),
        planning(planned),
        saving(saved),
        content(contains) {}

  bool is_replaced(key_replacement by) const {
    return (std::to_underlying(replacement) & std::to_underlying(by)) != 0;
  }

  key_comparison comparison;
  key_replacement replacement;
  key_planning planning;
  key_saving saving;
  key_content content;
};

// In the order in which they are printed and explained.
const std::vector<job_key>& job_keys();

// The declaration that handles a key such as "wait" or "faults.1.at". Null if there is none.
const job_key* find_job_key(std::string_view key);

// The names of the keys that are replaced in this way, as globs for matches_any().
std::string keys_replaced(key_replacement by);

// The keys with this content, and their values in the job.
std::vector<std::pair<std::string, std::string>> settings_with(key_content content, const job& of);

// The key that needs a request for each call, or nothing if the job can be planned ahead.
std::string_view key_that_needs_calls(const job& run);

}  // namespace lockmark::config
