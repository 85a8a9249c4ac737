#include "daemon/access/watch/hub.h"

#include <atomic>
#include <chrono>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/core/assert.h"
#include "base/run/clock.h"
#include "base/run/sleep.h"
#include "daemon/access/metered_rows.h"
#include "daemon/access/watch/time_slice.h"
#include "daemon/access/watch/topic_index.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

/// Deadlines this close together are met together.
constexpr std::chrono::milliseconds deadline_slack{1};

std::uint64_t revision_now(Reader& reader) { return read_meta(reader.open().rows()).revision; }

}  // namespace

using DirtyHook =
    boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

/// An evaluation by LargeReads, as far as the hub has to know.
struct Errand {
  SharedQuery* query = nullptr;  ///< nullptr once it has no subscribers any more.
  std::uint64_t number = 0;      ///< Of the evaluation; 0 before its snapshot was opened.
  std::uint64_t revision = 0;    ///< Of its snapshot.
  std::shared_ptr<std::atomic<bool>> abandoned = std::make_shared<std::atomic<bool>>(false);
};

/// All subscribers of one identity: evaluated once for all.
/// Linked while it stands in the hub's queue of queries to evaluate.
struct SharedQuery : DirtyHook {
  SharedQuery(WatchedQuery watched, std::uint64_t of_era, std::uint64_t of_acl_changes)
      : query(std::move(watched)), era(of_era), acl_changes(of_acl_changes) {}

  const WatchedQuery query;
  const std::uint64_t era;          ///< Watches::era when it was made,
  const std::uint64_t acl_changes;  ///< and Watches::acl_changes.
  Subscriber::List waiting;         ///< Those who called await_next().
  std::uint32_t subscribers = 0;    ///< Those who did not, too.
  bool large = false;               ///< Evaluated by LargeReads, since it did not fit here once.
  bool again = false;               ///< Something changed since the errand's snapshot was opened.
  bool missed = false;              ///< Something changed while nobody waited.
  std::uint64_t evaluations = 0;    ///< Begun, that is with their snapshots open.
  /// The first evaluation of a state that a snapshot put in place: news to everybody.
  std::uint64_t replaced_at = 0;
  std::shared_ptr<Errand> errand;  ///< While it is evaluated elsewhere.
};

class Watches : public std::enable_shared_from_this<Watches> {
 public:
  Watches(Loop& on_loop, Reader& from_reader, LargeReads& large, Metrics& metrics)
      : answers_kept(revision_now(from_reader), metrics),
        loop(on_loop),
        reader(from_reader),
        large_reads(large),
        clock(system_clock()),
        timer(on_loop.executor()),
        waiters(metrics.gauge("consul.watch.waiters", "Blocking queries that wait on this hub.")),
        evaluations(metrics.counter("consul.watch.evaluations",
                                    "Evaluations of blocking queries after a change.")),
        answers(metrics.counter("consul.watch.answers", "Blocking queries answered.")) {}

  void publish(const ChangeSet& changes);
  void end_waits();
  void enlist(Subscriber& subscriber, WatchedQuery query, const Known& known);
  void enlist_large(Subscriber& subscriber, WatchedQuery query, const Known& known);
  void await_next(Subscriber& subscriber);
  /// It is being destroyed.
  void dismiss(Subscriber& subscriber);

  ResponseCache answers_kept;
  std::uint64_t count = 0;
  std::uint64_t acl_changes = 0;
  std::uint64_t era = 0;  ///< How often all waits were ended.
  std::function<void()> follower = [] {};

 private:
  /// Has it evaluated at the end of the turn.
  void mark(SharedQuery& query);
  void schedule();
  void run_slice();
  /// False: it is too large for this loop.
  bool evaluate(SharedQuery& query, const ReadRows& rows);
  /// Whether its answer is the one that is kept, if any is.
  bool uses_kept(const SharedQuery& query) const;
  bool answer_with_kept(SharedQuery& query, const ReadRows& rows);
  /// `revision`: of the rows that it was found in.
  void keep(const SharedQuery& query, const std::shared_ptr<const Evaluation>& found,
            std::uint64_t revision);
  void evaluate_elsewhere(SharedQuery& query);
  std::optional<ReadSnapshot> open_for(Errand& errand);
  void finish_errand(Errand& errand, Evaluation result);
  /// Hands the result of evaluation `number` to those to whom it is news.
  void deliver(SharedQuery& query, const std::shared_ptr<const Evaluation>& found,
               std::uint64_t number);
  static bool is_due(const Subscriber& subscriber, const Evaluation& found);
  void arm_timer();
  void on_timer();

  Loop& loop;
  Reader& reader;
  LargeReads& large_reads;
  const Clock& clock;
  Timer timer;
  /// Keys are views of the identities inside.
  std::unordered_map<std::string_view, std::unique_ptr<SharedQuery>> queries;
  TopicIndex<SharedQuery> topics;
  Subscriber::Deadlines deadlines;
  boost::intrusive::list<SharedQuery, boost::intrusive::base_hook<DirtyHook>,
                         boost::intrusive::constant_time_size<false>>
      dirty;
  Subscriber::List receivers;  ///< There is news for them that they have not received yet.
  bool scheduled = false;
  Nanos armed_for{};  ///< Zero: not armed.
  Gauge& waiters;
  Counter& evaluations;
  Counter& answers;
};

void Watches::publish(const ChangeSet& changes) {
  follower();
  answers_kept.changed(changes);
  for (const Topic& topic : changes.topics) {
    if (topic.kind == TopicKind::restore || topic.kind == TopicKind::acl) ++acl_changes;
    if (topic.kind == TopicKind::restore) {
      for (auto& [identity, query] : queries) {
        query->replaced_at = query->evaluations + 1;
        mark(*query);
      }
      return;
    }
    topics.visit(topic, [this](SharedQuery* query) { mark(*query); });
  }
}

void Watches::end_waits() {
  ++era;
  follower();
  for (auto& [identity, query] : queries) {
    for (Subscriber& subscriber : query->waiting) subscriber.is_due_ = true;
    mark(*query);
  }
}

void Watches::mark(SharedQuery& query) {
  if (query.is_linked()) return;
  dirty.push_back(query);
  schedule();
}

void Watches::schedule() {
  if (std::exchange(scheduled, true)) return;
  // After the changes of this turn have all been published: one evaluation for many.
  loop.at_end_of_iteration([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->run_slice();
  });
}

void Watches::run_slice() {
  TimeSlice share;
  std::optional<ReadSnapshot> snapshot;
  bool more = true;
  do {
    if (!receivers.empty()) {
      share.note_told();
      Subscriber& next = receivers.front();
      receivers.pop_front();
      answers.add();
      snapshot.reset();                     // Whoever is told may do what needs a commit.
      next.receive(std::move(next.news_));  // It may be gone after this.
    } else if (!dirty.empty()) {
      SharedQuery& query = dirty.front();
      dirty.pop_front();
      if (query.waiting.empty()) {
        query.missed = true;
        continue;
      }
      if (!snapshot) snapshot.emplace(reader.open());
      if (answer_with_kept(query, snapshot->rows())) continue;
      if (query.large || !evaluate(query, snapshot->rows())) evaluate_elsewhere(query);
    } else {
      more = false;
    }
  } while (more && !share.is_used_up());
  scheduled = false;
  if (receivers.empty() && dirty.empty()) return;
  scheduled = true;
  // Through the queue of the loop: what is ready meanwhile runs first.
  loop.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->run_slice();
  });
}

bool Watches::uses_kept(const SharedQuery& query) const {
  const WatchedQuery& watched = query.query;
  if (watched.cache_key.text.empty()) return false;
  return !watched.token_end ||
         (query.acl_changes == acl_changes && clock.boot_now() < *watched.token_end);
}

bool Watches::answer_with_kept(SharedQuery& query, const ReadRows& rows) {
  if (!uses_kept(query)) return false;
  const auto kept = answers_kept.find(query.query.cache_key, read_meta(rows).revision);
  if (kept == nullptr) return false;
  query.missed = false;
  deliver(query, kept, ++query.evaluations);
  return true;
}

void Watches::keep(const SharedQuery& query, const std::shared_ptr<const Evaluation>& found,
                   std::uint64_t revision) {
  answers_kept.keep(query.query.cache_key, query.query.interest, found, revision);
}

bool Watches::evaluate(SharedQuery& query, const ReadRows& rows) {
  evaluations.add();
  ListOutput output;
  const MeteredRows metered(rows, output);
  Evaluation result = query.query.evaluate(metered, output);
  if (metered.are_spent()) return false;
  result.body.text = std::make_shared<const std::string>(std::move(output.text()));
  query.missed = false;
  const auto found = std::make_shared<const Evaluation>(std::move(result));
  if (uses_kept(query)) keep(query, found, read_meta(rows).revision);
  deliver(query, found, ++query.evaluations);
  return true;
}

void Watches::evaluate_elsewhere(SharedQuery& query) {
  query.large = true;
  query.again = true;
  if (query.errand) return;
  query.errand = std::make_shared<Errand>();
  query.errand->query = &query;
  large_reads.submit(
      {.home = loop,
       .open = [weak = weak_from_this(), errand = query.errand]() -> std::optional<ReadSnapshot> {
         const auto self = weak.lock();
         return self ? self->open_for(*errand) : std::nullopt;
       },
       .evaluate = query.query.evaluate,
       .done =
           [weak = weak_from_this(), errand = query.errand](Evaluation result) {
             const auto self = weak.lock();
             if (self) self->finish_errand(*errand, std::move(result));
           },
       .abandoned = query.errand->abandoned});
}

std::optional<ReadSnapshot> Watches::open_for(Errand& errand) {
  if (errand.query == nullptr) return std::nullopt;
  SharedQuery& query = *errand.query;
  evaluations.add();
  errand.number = ++query.evaluations;
  query.again = false;
  query.missed = false;
  ReadSnapshot snapshot = reader.open_lasting();
  errand.revision = read_meta(snapshot.rows()).revision;
  return snapshot;
}

void Watches::finish_errand(Errand& errand, Evaluation result) {
  if (errand.query == nullptr) return;
  SharedQuery& query = *errand.query;
  query.errand.reset();
  // One that was refused before its turn came is for everybody.
  const std::uint64_t number = errand.number == 0 ? ++query.evaluations : errand.number;
  const auto found = std::make_shared<const Evaluation>(std::move(result));
  const bool has_changed = query.again || query.missed || query.is_linked();
  if (!has_changed && uses_kept(query)) keep(query, found, errand.revision);
  if (query.again) mark(query);
  deliver(query, found, number);
}

bool Watches::is_due(const Subscriber& subscriber, const Evaluation& found) {
  if (subscriber.is_due_ || found.error) return true;
  // What was not found and still is not goes on waiting, whatever the index says.
  if (!subscriber.found_ && !found.found) return false;
  return found.is_newer_than(subscriber.index_);
}

void Watches::deliver(SharedQuery& query, const std::shared_ptr<const Evaluation>& found,
                      std::uint64_t number) {
  for (auto at = query.waiting.begin(); at != query.waiting.end();) {
    Subscriber& subscriber = *at++;
    if (subscriber.after_ >= number) continue;
    const bool replaced = subscriber.after_ < query.replaced_at && query.replaced_at <= number;
    const bool due = replaced || is_due(subscriber, *found);
    subscriber.found_ = found->found;
    if (!due) continue;
    subscriber.news_ = found;
    subscriber.after_ = number;
    subscriber.index_ = found->error ? 0 : found->shown_index();
    subscriber.is_due_ = false;
    subscriber.place_.unlink();
    subscriber.deadline_place_.unlink();
    receivers.push_back(subscriber);
    schedule();
  }
}

void Watches::enlist(Subscriber& subscriber, WatchedQuery watched, const Known& known) {
  CONCLAVE_ASSERT(subscriber.query_ == nullptr);
  subscriber.hub_ = weak_from_this();
  subscriber.index_ = known.index;
  subscriber.found_ = known.found;
  subscriber.deadline_ = known.deadline;
  if (era > 0) watched.identity.append(1, '\0').append(std::to_string(era));
  const auto entry = queries.find(watched.identity);
  if (entry != queries.end()) {
    subscriber.query_ = entry->second.get();
  } else {
    auto fresh = std::make_unique<SharedQuery>(std::move(watched), era, acl_changes);
    subscriber.query_ = fresh.get();
    topics.add(fresh.get(), fresh->query.interest);
    const std::string_view identity = fresh->query.identity;
    queries.emplace(identity, std::move(fresh));
  }
  subscriber.after_ = subscriber.query_->evaluations;
  ++subscriber.query_->subscribers;
  waiters.set(static_cast<double>(++count));
  if (known.deadline == Known::never) return;
  deadlines.insert(subscriber);
  arm_timer();
}

void Watches::enlist_large(Subscriber& subscriber, WatchedQuery watched, const Known& known) {
  enlist(subscriber, std::move(watched), known);
  subscriber.query_->large = true;
  mark(*subscriber.query_);
}

void Watches::await_next(Subscriber& subscriber) {
  if (subscriber.place_.is_linked()) return;
  SharedQuery& query = *subscriber.query_;
  query.waiting.push_back(subscriber);
  if (query.era != era) subscriber.is_due_ = true;
  if (subscriber.is_due_ || query.missed || query.evaluations > subscriber.after_) mark(query);
}

void Watches::dismiss(Subscriber& subscriber) {
  waiters.set(static_cast<double>(--count));
  subscriber.place_.unlink();
  subscriber.deadline_place_.unlink();
  SharedQuery& query = *subscriber.query_;
  if (--query.subscribers > 0) return;
  if (query.errand) {
    query.errand->query = nullptr;
    *query.errand->abandoned = true;
  }
  topics.remove(&query, query.query.interest);
  const auto entry = queries.find(query.query.identity);
  CONCLAVE_ASSERT(entry != queries.end());
  queries.erase(entry);
}

void Watches::arm_timer() {
  if (deadlines.empty()) return;
  const Nanos first = deadlines.begin()->deadline_;
  if (armed_for != Nanos{} && armed_for <= first) return;
  armed_for = first;
  timer.expires_after(first - clock.boot_now());
  timer.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto self = weak.lock();
    if (self && !error) self->on_timer();
  });
}

void Watches::on_timer() {
  armed_for = Nanos{};
  const Nanos now = clock.boot_now() + deadline_slack;
  while (!deadlines.empty() && deadlines.begin()->deadline_ <= now) {
    Subscriber& subscriber = *deadlines.begin();
    subscriber.deadline_place_.unlink();
    subscriber.is_due_ = true;
    mark(*subscriber.query_);
  }
  arm_timer();
}

Subscriber::~Subscriber() {
  if (const auto alive = hub_.lock()) alive->dismiss(*this);
}

void Subscriber::await_next() {
  if (const auto alive = hub_.lock()) alive->await_next(*this);
}

WatchHub::WatchHub(Loop& loop, Reader& reader, LargeReads& large, Metrics& metrics)
    : watches_(std::make_shared<Watches>(loop, reader, large, metrics)) {}

WatchHub::~WatchHub() = default;

void WatchHub::publish(const ChangeSet& changes) { watches_->publish(changes); }

void WatchHub::end_waits() { watches_->end_waits(); }

void WatchHub::follow(std::function<void()> told) { watches_->follower = std::move(told); }

void WatchHub::subscribe(Subscriber& subscriber, WatchedQuery query, Known known) {
  watches_->enlist(subscriber, std::move(query), known);
}

void WatchHub::subscribe_large(Subscriber& subscriber, WatchedQuery query, Known known) {
  watches_->enlist_large(subscriber, std::move(query), known);
}

std::uint64_t WatchHub::subscribers() const { return watches_->count; }

std::uint64_t WatchHub::acl_changes() const { return watches_->acl_changes; }

ResponseCache& WatchHub::answers() { return watches_->answers_kept; }

}  // namespace conclave::daemon
