// Lets --resume notice a change in a value that the index does not store.
//
// The index has an HMAC of each such value. Its key stays in the user's state folder, so a copy of
// the results gives nobody a way to test guesses.
#pragma once

#include <string>

#include "harness/job/job.hpp"
#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// The target as it may be saved. A connection string in another syntax becomes a URL.
std::string shown_target(const std::string& target);

// The hidden values that can affect a measurement, by name. A server's password cannot.
texts_by_name hidden_values_of(const config::job& job);
texts_by_name hidden_values_of(const std::string& target);

// Records the digests of the values of `owner`, such as "the job small". Throws usage_error if the
// index has other ones. Only a folder that `is_own` has digests with this user's key.
void check_hidden_values(result_index& index, bool is_own, const std::string& owner,
                         const texts_by_name& values);

// Whether `saved` is this job as an earlier release stored it, with values that are now hidden.
bool is_less_redacted(const std::string& saved, const config::job& job);

}  // namespace lockmark::cli
