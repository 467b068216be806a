#include "drivers/framing/hpack.hpp"

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <new>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

nghttp2_hd_inflater* new_hpack_inflater() {
  nghttp2_hd_inflater* inflater = nullptr;
  if (nghttp2_hd_inflate_new(&inflater) != 0) throw std::bad_alloc{};
  // Accepts any reasonable table size, so that SETTINGS frames need not be tracked.
  nghttp2_hd_inflate_change_table_size(inflater, std::size_t{1} << 20);
  return inflater;
}

}  // namespace

hpack_decoder::hpack_decoder() : inflater_(new_hpack_inflater(), nghttp2_hd_inflate_del) {}

bool hpack_decoder::decode(std::string_view fragment, bool is_last, grpc_headers& headers) {
  for (;;) {
    nghttp2_nv header{};
    int flags = 0;
    const auto used = nghttp2_hd_inflate_hd2(inflater_.get(), &header, &flags,
                                             reinterpret_cast<const std::uint8_t*>(fragment.data()),
                                             fragment.size(), is_last ? 1 : 0);
    if (used < 0) return false;
    fragment.remove_prefix(static_cast<std::size_t>(used));
    const bool has_header = (flags & NGHTTP2_HD_INFLATE_EMIT) != 0;
    if (has_header) {
      const std::string_view name{reinterpret_cast<const char*>(header.name), header.namelen};
      const std::string_view value{reinterpret_cast<const char*>(header.value), header.valuelen};
      if (name == ":path") headers.path = value.substr(0, max_text_size);
      if (name == "grpc-status") headers.status = value.substr(0, max_name_size);
    }
    if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) {
      nghttp2_hd_inflate_end_headers(inflater_.get());
      return true;
    }
    if (!has_header && fragment.empty()) return true;
  }
}

}  // namespace lockmark::framing
