// The id of a generated sequence, from which --case replays it.
//
// sequence.PACE.CAST.STEPS[.FAULT]..., such as sequence.e.o0v1v2.ta-wb-ra.d-a-2-3-1
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

inline constexpr std::string_view sequence_prefix = "sequence.";

// REQUIRES: a generated sequence, or a part of one.
std::string id_of(const sequence& generated);

// Returns nothing unless `id` is the id of a valid sequence.
std::optional<sequence> sequence_with_id(std::string_view id);

// "A takes, B waits, A releases (a reply is lost)"
std::string description_of(const sequence& generated);

}  // namespace lockmark::audit
