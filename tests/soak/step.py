"""One step of a run: what its events may do, and the threads of its clients."""

import threading

from events.catalog import EVENTS


class Step:
    def __init__(self, run, index, names):
        self.run, self.index, self.name = run, index, f"step{index + 1}"
        self.events = [EVENTS[name] for name in names]
        self.is_alone = len(names) == 1
        self.is_graceful = all(event.graceful for event in self.events)
        self.replaces = {one for event in self.events for one in event.replaces}
        self.stops = {one for event in self.events for one in event.stops}
        self.defers = {one for event in self.events for one in event.defers}
        self.is_injecting = True  # False once all events have ended.
        self.spoils_backups = False  # True once an event has destroyed moments of this step.
        self._ended = threading.Event()
        self._threads = []

    def has_stopped(self, keyspace):
        """Whether the operator currently keeps the clients of this keyspace stopped."""
        return self.is_injecting and keyspace in self.stops

    def spawn(self, function, *arguments):
        """Runs a checker's client, which must return soon after goes_on() turns false."""
        self._threads.append(self.run.spawn("client", function, *arguments))

    def goes_on(self, pause_s):
        """Pauses, and returns whether the step is still under way."""
        return not self._ended.wait(pause_s)

    def end(self):
        self._ended.set()
        for thread in self._threads:
            thread.join()
