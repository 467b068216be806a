// One side of a comparison, as given to `lockmark gate`.
//
//   --baseline 'on=redis://old:6379 lock=redis/lua hold=1ms with=build/main/lockmark'
//
// Words are separated by blanks, except within quotes or parentheses. on=TARGET is the target,
// with= the lockmark that runs it, client= its adapter, and every other KEY=VALUE overrides the
// job. Anything left out is the same as on the other side.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runner/jobs/jobs.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

struct gate_side {
  std::string name;     // "baseline"
  std::string program;  // a lockmark
  std::string target;   // as the user wrote it
  std::vector<std::string> set;
  std::vector<std::string> own;        // this side's own words, redacted, without its target
  std::vector<std::string> own_set{};  // the part of `set` that only this side has
};

// "a 'b c' d(e, f)" -> "a", "b c", "d(e, f)".
std::vector<std::string> words_of(std::string_view text);

// `common`: settings shared by both sides. Throws usage_error that begins with "--NAME".
gate_side read_side(gate_side common, const std::string& name,
                    const std::vector<std::string>& given);

// Turns the side's clients= and rate= into job keys, as --clients and --rate do. Otherwise spreads
// the common `clients` again if the side's load.instances or load.clients changed their total.
// `job` is the job without the side's settings. Throws usage_error and config_error.
void apply_load_words(gate_side& side, const std::string& clients, config::job job);

// "redis/lua on redis://127.0.0.1:6379, hold=1ms": for display, without passwords.
std::string side_text(const gate_side& side, const std::string& lock, const resolved_target& where);

// The program of a side without `with=`.
inline constexpr const char* this_lockmark = "/proc/self/exe";

}  // namespace lockmark::cli
