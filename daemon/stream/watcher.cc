#include "daemon/stream/watcher.h"

#include <algorithm>
#include <utility>

#include "daemon/access/contact.h"
#include "daemon/access/permissions.h"
#include "daemon/access/read.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

/// What a socket takes in one go.
constexpr std::size_t piece_bytes = 128 << 10;
constexpr Nanos look_for_leader_after = std::chrono::milliseconds(250);

struct WriteSnapshot {
  std::shared_ptr<const WatchOptions> options;

  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    return {.index =
                write_snapshot(rows, options->selection, options->detail, options->form, output)};
  }
};

}  // namespace

/// Waits for one that is too large for this loop.
class Watcher::LargeSnapshot final : public Subscriber {
 public:
  explicit LargeSnapshot(Watcher& watcher) : watcher_(watcher) {}

 private:
  void receive(std::shared_ptr<const Evaluation> found) override {
    watcher_.snapshot_ = std::move(found);
    watcher_.wake();
  }

  Watcher& watcher_;
};

Watcher::Watcher(AccessContext& context, std::shared_ptr<ChangeFeed> feed, Counter& gaps,
                 Requester requester, WatchOptions options)
    : context_(context),
      feed_(std::move(feed)),
      gaps_(gaps),
      requester_(std::move(requester)),
      options_(std::make_shared<const WatchOptions>(std::move(options))),
      needs_snapshot_(options_->has_snapshot && !options_->after) {
  position_ =
      options_->after.value_or(StreamPosition{read_meta(whole_state(context).rows()).revision});
  window_ = position_.revision;
}

Watcher::~Watcher() {
  if (has_joined()) feed_->leave(*this);
}

std::string Watcher::next() {
  if (is_over_) return {};
  if (needs_snapshot_) return next_of_snapshot();
  if (is_cut_off(context_.replica)) {
    std::string error = end_with(cut_off_error());
    return options_->is_relayed && !options_->ends ? std::string() : error;
  }
  if (next_window_at_ > Nanos{} && context_.clock.boot_now() < next_window_at_) return {};
  const bool may_have_news = std::exchange(has_news_, false);
  if (has_joined() && has_all_ && !may_have_news && !is_bookmark_due()) return {};
  EventText text(options_->form);
  const auto looked = look_as(context_, requester_, [&](MaySee may_see) {
    const WatchFilter filter{options_->selection, options_->detail, may_see};
    if (has_joined() && is_dropped()) {
      position_ = std::max(position_, through());
      feed_->leave(*this);
    }
    if (has_joined()) {
      take_news(filter, text);
    } else {
      read_on(filter, text);
    }
  });
  if (!looked) return end_with(looked.error());
  if (has_all_) add_bookmark(text);
  return text.take();
}

void Watcher::take_news(const WatchFilter& filter, EventText& text) {
  while (const auto change = front()) {
    has_all_ = add_change(text, change, filter);
    if (!has_all_) {
      position_ = *text.through();
      return;
    }
    pop_front();
  }
  text.end();
  position_ = through();
  has_all_ = true;
}

void Watcher::read_on(const WatchFilter& filter, EventText& text) {
  const ReadSnapshot snapshot = whole_state(context_);
  const std::uint64_t revision = read_meta(snapshot.rows()).revision;
  has_all_ = false;
  const StreamPosition known = next_known(snapshot.rows(), position_);
  if (known != position_) {
    gaps_.add();
    text.add_gap(position_, known, !options_->has_snapshot);
    position_ = known;
    needs_snapshot_ = options_->has_snapshot;
    return;
  }
  const bool collects = options_->every > Nanos{};
  if (!collects || position_ >= StreamPosition{window_}) window_ = revision;
  const ChangeSpan span{.after = position_, .until = window_, .only_newest = collects};
  position_ = read_changes(snapshot.rows(), span, filter, text);
  has_all_ = position_ == StreamPosition{window_};
  if (!has_all_ || options_->ends) return;
  if (collects) {
    next_window_at_ = context_.clock.boot_now() + options_->every;
  } else {
    feed_->join(*this, options_->selection, position_);
  }
}

bool Watcher::is_bookmark_due() const {
  return !heard_at_ || context_.clock.boot_now() - *heard_at_ >= bookmark_period;
}

void Watcher::add_bookmark(EventText& text) {
  const bool is_wanted = !heard_at_ || (text.is_empty() && is_bookmark_due());
  // It says that all is well. A stream that ends has just had its turn to read.
  is_bookmark_withheld_ = is_wanted && !options_->ends && !is_in_contact(context_.replica);
  if (is_bookmark_withheld_) return;
  if (is_wanted) text.add_bookmark(position_);
  if (!text.is_empty()) heard_at_ = context_.clock.boot_now();
  is_over_ = options_->ends;
}

Nanos Watcher::patience() const {
  if (needs_snapshot_) return bookmark_period;
  if (!has_all_) return {};
  if (is_bookmark_withheld_) return look_for_leader_after;
  const Nanos at =
      options_->every > Nanos{} ? next_window_at_ : heard_at_.value_or(Nanos{}) + bookmark_period;
  return std::max<Nanos>(at - context_.clock.boot_now(), std::chrono::milliseconds(1));
}

void Watcher::begin_snapshot() {
  const WriteSnapshot query{options_};
  ListOutput output;
  auto found = evaluate_now(context_, requester_, query, output);
  if (found) {
    found->body.text = std::make_shared<const std::string>(std::move(output.text()));
    snapshot_ = std::make_shared<const Evaluation>(std::move(*found));
    return;
  }
  large_ = std::make_unique<LargeSnapshot>(*this);
  subscribe(context_, *large_,
            {.identity = options_->identity,
             .interest = {},
             .query = PermittedQuery(context_, requester_, query)},
            {}, true);
  large_->await_next();
}

std::string Watcher::next_of_snapshot() {
  if (!snapshot_ && !large_) begin_snapshot();
  if (!snapshot_) return {};
  if (snapshot_->error) return end_with(*snapshot_->error);
  const auto& [text, file] = snapshot_->body;
  const Result<std::string> piece =
      file ? file->read(sent_, piece_bytes) : text->substr(sent_, piece_bytes);
  if (!piece) return end_with(piece.error());
  sent_ += piece->size();
  if (sent_ == (file ? file->size() : text->size())) {
    position_ = {snapshot_->index};
    window_ = snapshot_->index;
    heard_at_ = context_.clock.boot_now();
    is_over_ = options_->ends;
    needs_snapshot_ = false;
    sent_ = 0;
    snapshot_ = nullptr;
    large_ = nullptr;
  }
  return *piece;
}

std::string Watcher::end_with(const Error& error) {
  is_over_ = true;
  EventText text(options_->form);
  text.add_error(error.message);
  return text.take();
}

}  // namespace conclave::daemon
