#include "cli/commands/columns.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "cli/commands/colour.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

Colour cell_colour(const TableRows& rows, std::size_t row, std::size_t column) {
  if (row == 0) return Colour::bold;
  if (column >= rows.front().size()) return Colour::none;
  const std::string& heading = rows.front()[column];
  const bool is_status = heading == "Status" || heading == "State" || heading == "Health";
  return is_status ? status_colour(rows[row][column]) : Colour::none;
}

}  // namespace

std::string align_columns(TableRows rows, TableLayout layout, bool has_colour) {
  for (auto& row : rows) {
    for (std::string& cell : row) cell = printable(cell);
  }
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()), 0);
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  const bool is_coloured = has_colour && layout.has_heading;
  std::string text;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    const auto& row = rows[n];
    for (std::size_t i = 0; i < row.size(); ++i) {
      text += in_colour(is_coloured ? cell_colour(rows, n, i) : Colour::none, row[i]);
      if (i + 1 == row.size()) break;
      const std::size_t padded =
          layout.pads_by_characters ? fmt::formatted_size("{:<{}}", row[i], widths[i]) : widths[i];
      text.append(padded - row[i].size() + layout.gap, ' ');
    }
    text += '\n';
  }
  return text;
}

void print_table(const Terminal& terminal, TableRows rows, TableLayout layout) {
  terminal.out << align_columns(std::move(rows), layout, wants_colour(terminal));
}

void print_list(const Invocation& call, std::string_view json, TableRows rows, TableLayout layout) {
  if (call.wants_json()) {
    call.out << json << "\n";
  } else {
    print_table(call.terminal, std::move(rows), layout);
  }
}

void print_names(const Invocation& call, const std::vector<std::string>& names) {
  TableRows rows;
  rows.reserve(names.size());
  for (const std::string& name : names) rows.push_back({name});
  print_list(call, api::to_json(names), std::move(rows), {.has_heading = false});
}

std::string text_cell(std::string text) { return text.empty() ? "-" : std::move(text); }

std::string time_cell(std::string time) {
  const std::size_t dot = time.find('.');
  if (dot != std::string::npos) time.erase(dot, time.find_first_of("Z+-", dot) - dot);
  return time;
}

}  // namespace conclave::cli
