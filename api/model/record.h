#pragma once

/// The binary encoding of stored rows, log entries and snapshots: Described structs in
/// protobuf's wire format, with the numbers of the field table as tags. It is canonical
/// (fields in ascending order, empty and zero members omitted, maps sorted by key): equal
/// values give equal bytes, so state hashes can be compared. `protoc --decode_raw` can read
/// it.
///
/// Mapping: bool, integers and enums: varint (int64 as zig-zag) · double: fixed64 · string, Bytes:
/// length-delimited · Nanos: zig-zag varint of nanoseconds · struct, optional<struct>:
/// length-delimited record (an engaged optional is written even if empty) · vector<T>: repeated,
/// never packed · map: repeated record {1: key, 2: value} · variant: a record with one
/// length-delimited field whose number is the alternative's T::record_tag (boxed or not).
///
/// Decoding is strict. An unknown tag, a wrong wire type, fields out of order, a repeated
/// single field, an empty member, an unsorted map, an unknown enum value, trailing bytes or a
/// non-canonical varint is an Error with ErrorCode::corrupt. A server that cannot decode an
/// entry completely must stop: if it skipped the entry, its state would differ from the
/// others'.

#include <string>
#include <string_view>

#include "api/model/field.h"
#include "api/model/shared_structs.h"
#include "base/core/result.h"

namespace conclave::api {

template <Described T>
void append_record(std::string& out, const T& value);

template <Described T>
std::string encode_record(const T& value) {
  std::string out;
  append_record(out, value);
  return out;
}

template <Described T>
Result<T> decode_record(std::string_view bytes);

}  // namespace conclave::api

#include "api/model/record_impl.h"  // IWYU pragma: export

/// For a large struct that many sources encode: DECLARE in its header, DEFINE in one source.
#define CONCLAVE_DECLARE_RECORD_CODEC(T) CONCLAVE_RECORD_CODEC(extern template, T)
#define CONCLAVE_DEFINE_RECORD_CODEC(T) CONCLAVE_RECORD_CODEC(template, T)
#define CONCLAVE_RECORD_CODEC(keywords, T)                             \
  keywords std::size_t conclave::api::record::struct_size(const T&);   \
  keywords char* conclave::api::record::write_struct(char*, const T&); \
  keywords bool conclave::api::record::read_struct(std::string_view, T&);

namespace conclave::api {
CONCLAVE_FOR_STORED_STRUCTS(CONCLAVE_DECLARE_RECORD_CODEC)
}  // namespace conclave::api
