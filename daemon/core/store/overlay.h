#pragma once

/// A command's changes, kept apart from the rows below until the command is known to succeed:
/// flush() on success, drop() on failure, so that a refused command leaves nothing behind in the
/// transaction that it shares with others.
///
/// Made once and used for command after command: all it holds lies in an arena that is forgotten
/// whole.

#include <map>
#include <memory>
#include <memory_resource>

#include "daemon/core/store/rows.h"

namespace conclave::daemon {

class Overlay final : public Rows {
 public:
  /// `below` outlives the overlay and is not changed while the overlay holds changes.
  explicit Overlay(Rows& below);
  Overlay(const Overlay&) = delete;
  Overlay& operator=(const Overlay&) = delete;

  /// Views of own changes live until flush() or drop(); views of rows below as long as theirs.
  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override {
    scan_prefix_from({}, from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override;
  void put(std::string_view key, std::string_view row) override;
  void erase(std::string_view key) override;

  /// Writes the changes to the rows below, in key order, and begins anew.
  void flush();
  void drop();

  /// Returns how many rows were put or erased since the last flush() or drop().
  std::size_t changed_rows() const { return changes_->size(); }

 private:
  /// nullopt = erased. Keys and rows lie in the arena.
  using Changes = std::pmr::map<std::string_view, std::optional<std::string_view>>;

  void set(std::string_view key, std::optional<std::string_view> row);
  std::string_view keep(std::string_view bytes);
  void begin_anew();

  static constexpr std::size_t arena_bytes = 16 << 10;

  Rows& below_;
  std::unique_ptr<std::byte[]> first_block_;
  std::pmr::monotonic_buffer_resource arena_;
  std::optional<Changes> changes_;
};

}  // namespace conclave::daemon
