#include "base/run/loop_thread.h"

#include <sys/prctl.h>

#include <latch>
#include <memory>

namespace conclave {

std::thread run_on_own_thread(Loop& loop) {
  const auto running = std::make_shared<std::latch>(1);
  loop.post([running] { running->count_down(); });
  std::thread thread([&loop] {
    ::prctl(PR_SET_NAME, loop.name().c_str());
    loop.run();
  });
  running->wait();
  return thread;
}

void discard_work(Loop& loop) {
  // Asio offers this step of a context's destruction only to derived classes.
  struct Derived : boost::asio::execution_context {
    using execution_context::shutdown;
  };
  (loop.context().*&Derived::shutdown)();
}

}  // namespace conclave
