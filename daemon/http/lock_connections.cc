#include "daemon/http/lock_connections.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <utility>

#include "api/rest/respond.h"
#include "base/core/assert.h"
#include "base/core/printable.h"
#include "base/run/log.h"
#include "base/run/random.h"
#include "base/run/sleep.h"
#include "daemon/access/read.h"
#include "daemon/access/write.h"
#include "daemon/http/read.h"
#include "daemon/read/lock_read.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

/// The leader ends the session after twice this time.
constexpr Nanos session_ttl = std::chrono::seconds(5);
constexpr Nanos renewal_period = std::chrono::seconds(2);
/// Before the leader may end it.
constexpr Nanos certain_for = std::chrono::seconds(9);
constexpr Nanos retry_after = std::chrono::milliseconds(500);
constexpr Nanos look_again_after = std::chrono::seconds(10);
/// The holder's process may have died behind a program that notices only when it writes.
constexpr Nanos sign_of_life_period = std::chrono::seconds(1);

constexpr std::string_view held = "held";
constexpr std::string_view gone = "gone";

/// What became of a claim that waits. Nothing is found while it does.
struct AwaitedClaim {
  std::uint64_t fence;

  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    const auto claim = find_claim(rows.all(), fence);
    // This server may not have applied its arrival yet.
    const bool waits = claim ? !claim->holds : read_meta(rows.all()).revision < fence;
    if (waits) return {.index = 1, .found = false};
    output.text() = claim ? held : gone;
    return {.index = 2};
  }
};

/// The body of the answer to a holder.
class HeldLock final : public api::BodyStream {
 public:
  HeldLock(std::weak_ptr<LockConnections> home, ConnectedClaim claim)
      : home_(std::move(home)), claim_(std::move(claim)) {}
  ~HeldLock() override {
    if (const auto home = home_.lock()) home->release(claim_.release());
  }

  Task<Result<std::string>> next() override {
    if (!std::exchange(is_told_, true)) co_return std::to_string(claim_.fence) + "\n";
    const Executor here = co_await boost::asio::this_coro::executor;
    Timer timer(here, is_gone_ ? Nanos{} : sign_of_life_period);
    timer_ = &timer;
    [[maybe_unused]] const auto [error] = co_await timer.async_wait(as_result);
    timer_ = nullptr;
    const auto home = home_.lock();
    const bool goes_on = !is_gone_ && home != nullptr && home->holds(claim_);
    co_return std::string(goes_on ? "\n" : "");
  }
  std::optional<std::uint64_t> length() const override { return std::nullopt; }
  void client_gone() override {
    is_gone_ = true;
    if (timer_ != nullptr) timer_->cancel();
  }

 private:
  const std::weak_ptr<LockConnections> home_;
  const ConnectedClaim claim_;
  Timer* timer_ = nullptr;  ///< While next() waits.
  bool is_told_ = false;
  bool is_gone_ = false;
};

/// A client who waits. If he disconnects first, he leaves the queue.
class QueuedLock final : public api::Parked, public Subscriber {
 public:
  QueuedLock(ServerContext& context, std::weak_ptr<LockConnections> home, ConnectedClaim claim)
      : context_(context), home_(std::move(home)), claim_(std::move(claim)) {}
  ~QueuedLock() override {
    const auto home = home_.lock();
    if (!is_settled_ && home != nullptr) home->release(claim_.release());
  }

  void start(std::function<void(api::Response)> complete) override {
    complete_ = std::move(complete);
    await_next();
  }

 private:
  void receive(std::shared_ptr<const Evaluation> found) override {
    if (found->error) return answer(api::error_response(*found->error));
    if (found->found) return settle(*found->body.text == held);
    const auto home = home_.lock();
    if (home == nullptr) return;
    ReleaseLock leaving = claim_.release();
    leaving.only_waiting = true;
    home->leave(std::move(leaving), [self = std::weak_ptr(self_)](bool holds) {
      if (const auto alive = self.lock()) (*alive)->settle(holds);
    });
  }

  void settle(bool holds) {
    const auto home = home_.lock();
    if (home == nullptr) return;
    is_settled_ = true;
    if (!holds) return answer(refused_response(context_, claim_.lock));
    answer(claim_.is_lasting ? token_response(claim_.fence) : home->answer_holder(claim_));
  }

  void answer(api::Response response) {
    // This may be destroyed by what it calls: the callable is moved out first.
    const auto complete = std::move(complete_);
    complete(std::move(response));
  }

  ServerContext& context_;
  const std::weak_ptr<LockConnections> home_;
  const ConnectedClaim claim_;
  std::function<void(api::Response)> complete_;
  bool is_settled_ = false;  ///< There is nothing to give back.
  /// For those who may answer after its end.
  const std::shared_ptr<QueuedLock*> self_ = std::make_shared<QueuedLock*>(this);
};

}  // namespace

std::shared_ptr<LockConnections> LockConnections::of(ServerContext& context) {
  if (context.lock_connections == nullptr) {
    context.lock_connections = std::make_shared<LockConnections>(context);
  }
  return context.lock_connections;
}

Task<Result<std::string>> LockConnections::session() {
  while (is_making_) co_await changed_.wait_for(look_again_after);
  if (!id_.empty()) co_return id_;
  is_making_ = true;
  const std::string& node = context_.settings->node_name;
  api::Session session{.id = random_uuid(),
                       .name = "locks of connections to " + node,
                       .node = node,
                       .behavior = "release",
                       .ttl = format_duration(session_ttl)};
  const Nanos asked_at = context_.clock.boot_now();
  std::string id = session.id;
  const auto made = co_await commit_as_server(
      &context_, {.body = SessionCreate{std::move(session)}, .request_id = id});
  is_making_ = false;
  changed_.notify_all();
  if (!made) co_return std::unexpected(made.error());
  id_ = id;
  renewed_at_ = asked_at;
  context_.loop.spawn("session of connections", keep(id));
  co_return id;
}

void LockConnections::forget(const std::string& id) {
  if (id_ != id) return;
  log_warn("http", "the session for locks of connections has ended, and these locks with it");
  id_.clear();
}

/// Until it has ended, whatever the reason.
Task<void> LockConnections::keep(std::string id) {
  for (;;) {
    co_await sleep_for(context_.loop, renewal_period);
    const Nanos asked_at = context_.clock.boot_now();
    const auto renewed = co_await context_.renewals.renew(id);
    if (renewed && !*renewed) forget(id);
    if (id_ != id) co_return;
    if (renewed) renewed_at_ = asked_at;
  }
}

bool LockConnections::holds(const ConnectedClaim& claim) const {
  if (claim.session != id_ || context_.clock.boot_now() - renewed_at_ > certain_for) return false;
  const ReadSnapshot snapshot = whole_state(context_);
  const bool is_behind = read_meta(snapshot.rows()).revision < claim.fence;
  return is_behind || find_holder(snapshot.rows(), claim.lock, claim.fence).has_value();
}

api::Response LockConnections::answer_holder(ConnectedClaim claim) {
  api::Response response = token_response(claim.fence);
  response.body = std::make_unique<HeldLock>(weak_from_this(), std::move(claim));
  return response;
}

api::Response LockConnections::answer_waiter(const Requester& requester, ConnectedClaim claim,
                                             Nanos wait) {
  const AwaitedClaim query{claim.fence};
  const std::string fence = std::to_string(claim.fence);
  auto parked = std::make_unique<QueuedLock>(context_, weak_from_this(), std::move(claim));
  ListOutput output;
  const auto found = evaluate_now(context_, requester, query, output);
  // What has happened already is told like what happens later.
  const Known known{
      .index = 1,
      .found = false,
      .deadline = context_.clock.boot_now() + (found && found->found ? Nanos{} : wait)};
  subscribe(context_, *parked,
            {.identity = "claim " + fence,
             .interest = {.topics = {{TopicKind::claim, fence}}, .key_prefixes = {}},
             .query = PermittedQuery(context_, requester, query)},
            known, false);
  api::Response response;
  response.parked = std::move(parked);
  return response;
}

/// An error says that it may not be done yet. Doing it again does no harm.
Task<Outcome> LockConnections::commit_surely(Command command) {
  for (;;) {
    auto outcome = co_await commit_as_server(&context_, command);
    if (outcome) co_return std::move(*outcome);
    co_await sleep_for(context_.loop, retry_after);
  }
}

void LockConnections::release(ReleaseLock what) {
  context_.loop.spawn("release of a lock", release_until_done(std::move(what)));
}

Task<void> LockConnections::release_until_done(ReleaseLock what) {
  co_await commit_surely({.body = std::move(what), .request_id = {}});
}

void LockConnections::take_back(Command take) {
  CONCLAVE_ASSERT_WHY(!take.request_id.empty(), "it must not be carried out twice");
  context_.loop.spawn("lock that nobody got", find_out(std::move(take)));
}

Task<void> LockConnections::find_out(Command take) {
  const std::string lock = body_as<TakeLock>(take.body)->locks.front();
  for (;;) {
    const auto outcome = co_await commit_as_server(&context_, take);
    if (!outcome && outcome.error().code == ErrorCode::conflict) co_return;
    if (!outcome && outcome.error().code == ErrorCode::failed) {
      // The state machine would have refused it before, too. A full disk says nothing about that.
      if (!outcome.error().message.starts_with("write refused")) co_return;
    }
    if (outcome) {
      if (outcome->fence == 0) co_return;
      co_return co_await release_until_done(
          {.lock = lock, .fence = outcome->fence, .stake = outcome->revision});
    }
    co_await sleep_for(context_.loop, retry_after);
  }
}

void LockConnections::leave(ReleaseLock what, std::function<void(bool)> told) {
  context_.loop.spawn("end of waiting", leave_until_done(std::move(what), std::move(told)));
}

Task<void> LockConnections::leave_until_done(ReleaseLock what, std::function<void(bool)> told) {
  const std::string lock = what.lock;
  const std::uint64_t fence = what.fence;
  // The answer to a repetition would not say what the first attempt did.
  const Outcome outcome =
      co_await commit_surely({.body = std::move(what), .request_id = random_uuid()});
  if (outcome.done) co_return told(false);
  // It was granted meanwhile, or has ended otherwise.
  while (!co_await wait_for_turn(&context_, nullptr, api::ReadOptions{})) {
    co_await sleep_for(context_.loop, retry_after);
  }
  told(find_holder(whole_state(context_).rows(), lock, fence).has_value());
}

api::Response token_response(std::uint64_t fence) {
  api::Response response = api::json_response(std::to_string(fence) + "\n");
  response.set_header(fence_header, std::to_string(fence));
  return response;
}

api::Response refused_response(const ServerContext& context, const std::string& lock) {
  const ReadSnapshot snapshot = whole_state(context);
  const LockRead read = read_lock(snapshot.rows(), lock, "");
  const std::string name = in_quotes(lock);
  const std::uint64_t waiting = read.info.waiting;
  if (read.info.holders.empty()) {
    // One of several that were asked for is taken, or somebody else's turn is just coming.
    return api::text_response(409, fmt::format("lock {} cannot be had now\n", name));
  }
  const api::LockClaim& holder = read.info.holders.front();
  if (holder.owner.empty()) {
    return api::text_response(409, fmt::format("lock {} is held since {}, and {} wait for it\n",
                                               name, holder.since, waiting));
  }
  return api::text_response(409, fmt::format("lock {} is held by {} since {}, and {} wait for it\n",
                                             name, in_quotes(holder.owner), holder.since, waiting));
}

}  // namespace conclave::daemon
