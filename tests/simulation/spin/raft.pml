/* A Spin model of the two changes that this library makes to Raft:
 *
 *   - A server that doubts the end of its log counts toward no majority (raft/core/doubt.cc).
 *   - A leader may commit an entry that is not on its own disk (raft/core/commit.cc).
 *
 * It checks that a term has one leader, that no committed entry is lost, and that three running
 * servers can elect a leader. raft/README.md says how to run it, and what it leaves out.
 *
 * The caller defines TERMS, ENTRIES (up to 3) and WITHOUT, which is a rule's name or 0. */

mtype:rule = {
  doubters_do_not_count, all_voters_may_decide, doubt_is_stored, doubter_catches_up,
  leader_confirms_first, doubter_asks_for_pre_votes, leader_counts_only_its_disk
}
#define removed(name) (WITHOUT == name)
#define require(complaint, condition) \
  if :: !(condition) -> printf(complaint); assert(false) :: else -> skip fi

/* A log is a decimal number whose digits are the terms of its entries: 112 has three entries. */
#define last_term(log) ((log) % 10)
#define length(log) ((log > 0) + (log > 10) + (log > 100))
#define is_prefix(a, b) (a == b || a == b / 10 || a == b / 100 || a == 0)
#define is_up_to_date(a, b) (last_term(a) * 1000 + a >= last_term(b) * 1000 + b)

/* A set of servers is a bit mask. */
#define ALL 7
#define only(server) (1 << server)
#define those(test) (test(0) | test(1) << 1 | test(2) << 2)
#define is_majority(set) (((set) & ((set) - 1)) != 0)

/* The quorum rule for votes, commits and heartbeats: Node::State::agreed_value(). */
#define is_agreed(set, doubters) \
  (is_majority((set) & ~(removed(doubters_do_not_count) -> 0 : doubters)) || \
   (set) == ALL && !removed(all_voters_may_decide))

#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

/* On disk. Only a leader's log runs ahead of its disk: other servers write before they reply. */
byte term[3], voted_for[3];
short disk[3];
byte in_doubt;

/* In memory. */
short log_of[3];
byte role[3];
byte agreed[3];    /* The peers that voted for a candidate, or that have a leader's last entry. */
byte doubted[3];   /* Those of them that were in doubt when they said so. */
short needed[3];   /* The log that ends this server's doubt; 0 until a leader has named it. */

/* No server knows these. */
byte faulty;       /* The server whose disk has lost writes, until its doubt ends. */
byte terms_with_leader;
short committed;

/* Each step belongs to a server s, and may involve its peer p. */
#define s (_pid / 2)
#define p ((s + 1 + _pid % 2) % 3)

inline become(x, new_role) {
  role[x] = new_role; agreed[x] = 0; doubted[x] = 0; disk[x] = log_of[x]
}

inline enter_term(new_term, vote, new_role) {
  term[s] = new_term; voted_for[s] = vote; needed[s] = 0; become(s, new_role)
}

inline count_reply() {
  agreed[s] = agreed[s] | only(p);
  doubted[s] = doubted[s] & ~only(p) | in_doubt & only(p)
}

inline end_doubt() { in_doubt = in_doubt & ~only(s); faulty = faulty & ~only(s); needed[s] = 0 }

/* Elections. Pre-votes only prevent campaigns, so the model asks for them only where safety needs
 * them: a server in doubt may have forgotten that it has led the next term already. */
#define is_not_ahead(x) (term[x] <= term[s])
#define wins_pre_vote \
  (!(in_doubt & only(s)) || those(is_not_ahead) == ALL || removed(doubter_asks_for_pre_votes))
#define asks_for_vote \
  (role[s] == CANDIDATE && term[p] == term[s] && is_up_to_date(log_of[s], log_of[p]))

inline win_election() {
  require("a term has two leaders", !(terms_with_leader & 1 << term[s]));
  require("a new leader lacks a committed entry",
          is_prefix(committed, log_of[s]) || term[s] < last_term(committed));
  terms_with_leader = terms_with_leader | 1 << term[s];
  end_doubt();
  become(s, LEADER)
}

/* Replication. A leader does nothing before it has appended the first entry of its term. */
#define leads (role[s] == LEADER && last_term(log_of[s]) == term[s])
#define is_in_term(x) (term[x] == term[s])
#define confirms(x) (is_in_term(x) && role[x] != CANDIDATE)
#define own_copy (disk[s] == log_of[s] || removed(leader_counts_only_its_disk) -> only(s) : 0)

inline commit() {
  require("two different entries are committed at one index",
          is_prefix(committed, log_of[s]) || is_prefix(log_of[s], committed));
  committed = (is_prefix(committed, log_of[s]) -> log_of[s] : committed)
}

/* Crashes. A restart cannot tell a torn write from a lost one, so both begin a doubt. */
#define has_committed(x) is_prefix(committed, disk[x])
#define may_forget (!(faulty & ~only(s)))

inline restart(begins_doubt) {
  in_doubt = (removed(doubt_is_stored) -> in_doubt & ~only(s) : in_doubt) | begins_doubt << s;
  log_of[s] = disk[s]; needed[s] = 0;
  become(s, FOLLOWER);
  require("a committed entry is on no disk", those(has_committed) != 0);
  /* All servers would vote for the most up-to-date log. */
  require("three servers can elect no leader", is_agreed(ALL, in_doubt))
}

active [6] proctype server() {
  do
  /* s campaigns, or any message from p tells it of a later term. */
  :: d_step { role[s] != LEADER && term[s] < TERMS && wins_pre_vote ->
       enter_term(term[s] + 1, only(s), CANDIDATE) }
  :: d_step { term[p] > term[s] -> enter_term(term[p], 0, FOLLOWER) }

  /* p votes for s, s gets that vote, and s wins. */
  :: d_step { asks_for_vote && !voted_for[p] -> voted_for[p] = only(s) }
  :: d_step { asks_for_vote && voted_for[p] == only(s) -> count_reply() }
  :: d_step { role[s] == CANDIDATE &&
       is_agreed(agreed[s] | only(s), doubted[s] | in_doubt & only(s)) -> win_election() }

  /* s appends an entry. It writes its log, and sends it to p, in either order. */
  :: d_step { role[s] == LEADER && length(log_of[s]) < ENTRIES ->
       log_of[s] = log_of[s] * 10 + term[s]; agreed[s] = 0; doubted[s] = 0 }
  :: d_step { disk[s] != log_of[s] -> disk[s] = log_of[s] }
  :: d_step { leads && is_in_term(p) -> log_of[p] = log_of[s]; become(p, FOLLOWER) }

  /* s gets the acknowledgement of p, and s commits. */
  :: d_step { leads && is_in_term(p) && disk[p] == log_of[s] -> count_reply() }
  :: d_step { leads && is_agreed(agreed[s] | own_copy, doubted[s]) -> commit() }

  /* s learns that p is in doubt, confirms by heartbeats that it still leads, and names its log. */
  :: d_step { leads && confirms(p) && (in_doubt & only(p)) && !needed[p] &&
       (is_agreed(those(confirms), in_doubt) || removed(leader_confirms_first)) ->
       needed[p] = log_of[s] }
  /* s has caught up with the log that its leader named. */
  :: d_step { needed[s] && (is_prefix(needed[s], disk[s]) || removed(doubter_catches_up)) ->
       end_doubt() }

  /* s crashes between two writes, or during one. */
  :: d_step { restart(false) }
  :: d_step { restart(true) }
  /* s crashes, and its disk loses an entry, a vote or a term. One disk at a time does that. */
  :: d_step { may_forget && disk[s] -> faulty = only(s); disk[s] = disk[s] / 10; restart(true) }
  :: d_step { may_forget && voted_for[s] -> faulty = only(s); voted_for[s] = 0; restart(true) }
  :: d_step { may_forget && !voted_for[s] && term[s] > last_term(disk[s]) ->
       faulty = only(s); term[s]--; restart(true) }
  od
}
