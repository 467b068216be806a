// Phrases that the answer and the plan share.
#pragma once

#include <cstdint>
#include <string>

#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

std::string seconds_text(double s);
std::string per_second_text(double per_s);
// Two digits, because most shares of late requests are fractions of a percent.
std::string percent_text(double share);
// "each of the 5 busiest keys", "the key"
std::string keys_text(const key_demand& demand, std::uint64_t busiest);

// "requests arrive at random; 5 of 1,000,000 keys get 10 % of them; each holds its key for 30 ms"
std::string workload_text(const config::job& job, const findings& f);

std::string ended_early_note(const std::string& why);

// Joins two texts of whole sentences, either of which may be empty.
std::string followed_by(const std::string& first, const std::string& second);

}  // namespace lockmark::capacity
