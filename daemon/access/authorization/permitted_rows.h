#pragma once

/// The rows that a requester may see. What reads rows for him is given these, and so need not think
/// of rules: lists lack what he may not see, and look-ups do not find it. An index row is seen by
/// those who see the row that it refers to, so that tables and their indexes still fit together.
///
/// Unlike others, these rows can be visited by prefix only: scan() ends with the first row that
/// does not begin with its `from`. To begin in the middle there is scan_prefix_from().

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "api/acl/grant.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "daemon/access/authorization/grants.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

class PermittedRows final : public ReadRows {
 public:
  /// All of them: without access control.
  explicit PermittedRows(const ReadRows& rows) : rows_(rows) {}
  /// `now` is Unix time. All references must outlive this object.
  PermittedRows(const ReadRows& rows, const api::Grant& grant, const GrantSettings& settings,
                Nanos now)
      : rows_(rows), grant_(&grant), settings_(settings), now_(now) {}

  std::optional<std::string_view> get(std::string_view key) const override {
    const auto row = rows_.get(key);
    if (grant_ == nullptr || !row || may_see(key, *row)) return row;
    leave_out(key, *row);
    return std::nullopt;
  }
  void scan(std::string_view from, Visitor visit) const override;
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override;

  /// For what is refused as a whole, where leaving rows out is not enough.
  Result<void> check(api::Resource resource, api::Level level, std::string_view name = {}) const {
    return grant_ == nullptr ? Result<void>() : grant_->check(resource, level, name);
  }
  /// Without access control one that allows everything.
  const api::Grant& grant() const;
  /// Whether all rows of that kind are here, whatever their names.
  bool shows_all(api::Resource resource) const { return grant_ == nullptr || allow_all(resource); }

  /// True: he would have got more if he had the right to.
  bool left_out() const { return left_out_; }
  /// The largest ModifyIndex of the keys that were left out, 0 = none: a list has the same index
  /// for everybody.
  std::uint64_t left_out_index() const { return left_out_index_; }

  /// The rows past all rules: for what is looked up on the way and not shown.
  const ReadRows& all() const { return rows_; }
  /// What a token grants in the same state that an object of it names. Errors as in grants.h.
  Result<api::SharedGrant> grant_of_token(std::string_view kept) const {
    return grant_of_reference(rows_, kept, settings_, now_);
  }
  /// What `ask` answers, called with other rows of which he may see as much: the same state's past.
  template <class Ask>
  auto ask_of(const ReadRows& others, Ask ask) const {
    PermittedRows permitted(others);
    permitted.grant_ = grant_;
    permitted.settings_ = settings_;
    permitted.now_ = now_;
    auto answer = ask(std::as_const(permitted));
    left_out_ |= permitted.left_out_;
    return answer;
  }
  /// The same rows for the holder of another token. `grant` must outlive them.
  PermittedRows for_holder(const api::Grant& grant) const {
    return settings_.enabled ? PermittedRows(rows_, grant, settings_, now_) : PermittedRows(rows_);
  }

 private:
  friend struct RowRules;

  /// True: he may read everything of that kind, so that nobody has to look into rows.
  bool allow_all(api::Resource resource) const;
  bool may_see(std::string_view key, std::string_view row) const;
  void leave_out(std::string_view key, std::string_view row) const;

  enum class Known : std::uint8_t { no_answer, yes, no };

  const ReadRows& rows_;
  const api::Grant* grant_ = nullptr;  ///< nullptr: everything is allowed.
  GrantSettings settings_;
  Nanos now_{};
  mutable std::array<Known, api::resource_count> all_{};  ///< Answers of allow_all().
  mutable bool left_out_ = false;
  mutable std::uint64_t left_out_index_ = 0;
};

}  // namespace conclave::daemon
