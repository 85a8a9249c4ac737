#include "base/net/names.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <condition_variable>
#include <csignal>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/log.h"

namespace conclave {
namespace {

/// Maximum resolver threads. A lookup blocks one thread while its DNS server is unresponsive.
constexpr std::size_t threads_max = 8;

struct Question {
  Question(Loop& asking, std::string name)
      : host(std::move(name)), loop(&asking), answered(asking) {}

  const std::string host;
  std::mutex mutex;
  Loop* loop;  ///< Guarded by `mutex`. nullptr once the caller has stopped waiting.
  /// The remaining members are accessed only on the loop.
  Condition answered;
  std::optional<Addresses> addresses;
};

/// A guard in the waiting coroutine; its destructor abandons the lookup.
struct Asker {
  explicit Asker(std::shared_ptr<Question> asked) : question(std::move(asked)) {}
  ~Asker() {
    const std::lock_guard lock(question->mutex);
    question->loop = nullptr;
  }
  Asker(const Asker&) = delete;
  Asker& operator=(const Asker&) = delete;

  const std::shared_ptr<Question> question;
};

Addresses ask_system(const std::string& host) {
  Addresses addresses;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    boost::asio::ip::tcp::endpoint endpoint;
    if (one->ai_addrlen > endpoint.capacity()) continue;
    std::copy_n(reinterpret_cast<const std::byte*>(one->ai_addr), one->ai_addrlen,
                reinterpret_cast<std::byte*>(endpoint.data()));
    addresses.push_back(endpoint.address());
  }
  ::freeaddrinfo(found);
  return addresses;
}

void answer(const std::shared_ptr<Question>& question) {
  {
    const std::lock_guard lock(question->mutex);
    if (question->loop == nullptr) return;
  }
  Addresses found = ask_system(question->host);
  const std::lock_guard lock(question->mutex);
  if (question->loop == nullptr) return;
  question->loop->post([question, found = std::move(found)] {
    question->addresses = found;
    question->answered.notify_all();
  });
}

/// The process-wide resolver thread pool. Its threads are detached and end with the process.
class ResolverPool {
 public:
  void ask(std::shared_ptr<Question> question) {
    const std::lock_guard lock(mutex_);
    questions_.push_back(std::move(question));
    if (questions_.size() > idle_ && threads_ < threads_max) add_thread();
    arrived_.notify_one();
  }

 private:
  void add_thread() {
    try {
      std::thread([this] { work(); }).detach();
      ++threads_;
    } catch (const std::system_error& error) {
      // An existing thread will handle the lookup.
      log_warn("net", "cannot start a thread for name resolution: {}", error.what());
    }
  }

  [[noreturn]] void work() {
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
    while (true) {
      std::unique_lock lock(mutex_);
      ++idle_;
      arrived_.wait(lock, [this] { return !questions_.empty(); });
      --idle_;
      const std::shared_ptr<Question> question = std::move(questions_.front());
      questions_.pop_front();
      lock.unlock();
      answer(question);
    }
  }

  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::shared_ptr<Question>> questions_;
  std::size_t idle_ = 0;
  std::size_t threads_ = 0;
};

ResolverPool& resolver_pool() {
  static auto* const resolver_pool =
      new ResolverPool;  // Never destroyed, because its threads run until the process ends.
  return *resolver_pool;
}

Task<std::optional<Addresses>> ask(std::shared_ptr<Question> question, Nanos deadline) {
  const Asker asker(question);
  resolver_pool().ask(question);
  while (!question->addresses) {
    const Nanos left = deadline - system_clock().boot_now();
    if (left <= Nanos{}) break;
    co_await question->answered.wait_for(left);
  }
  co_return question->addresses;
}

}  // namespace

Task<std::optional<Addresses>> look_up(Loop& loop, std::string host, Nanos deadline) {
  return ask(std::make_shared<Question>(loop, std::move(host)), deadline);
}

}  // namespace conclave
