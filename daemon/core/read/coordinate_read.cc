#include "daemon/core/read/small_tables.h"

#include <algorithm>
#include <utility>

#include "daemon/core/tables/coordinates.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

namespace {

CoordinateListing without_coordinates(const ReadRows& rows) {
  return {.coordinates = {},
          .index = std::max<std::uint64_t>(read_meta(rows).coordinates_index, 1)};
}

}  // namespace

CoordinateListing list_coordinates(const ReadRows& rows) {
  CoordinateListing found = without_coordinates(rows);
  visit_coordinates(rows, [&](const api::NodeCoordinate& one) {
    found.coordinates.push_back(one);
    return true;
  });
  return found;
}

CoordinateListing read_coordinate(const ReadRows& rows, std::string_view node) {
  CoordinateListing found = without_coordinates(rows);
  if (auto one = find_coordinate(rows, node)) found.coordinates.push_back(std::move(*one));
  return found;
}

}  // namespace conclave::daemon
