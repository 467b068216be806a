// Data formats keep the released names of the gate's metrics. People see the names that every other
// command uses.
#pragma once

#include <string>
#include <string_view>

namespace lockmark::gate {

// "p99" for acquire_p99, "total TPS" for total_throughput, "checkout.p50" for checkout.acquire_p50.
std::string label_of(std::string_view metric);

// The label as an option takes it without quotes: "total_tps", "handoff_p50".
std::string option_name_of(std::string_view metric);

// The released name for any name of a metric, in any case. An unknown name is returned unchanged.
std::string released_name(std::string_view given);

}  // namespace lockmark::gate
