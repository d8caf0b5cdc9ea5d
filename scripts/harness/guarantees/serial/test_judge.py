"""The judge finds each kind of anomaly in a short history, and none in a correct one."""
import unittest
from contextlib import closing

from . import judge, workload
from .workload import State


def serve(node, uids, start=()):
    """The commits of a server that had run `start`, and its rows afterwards. The last digit of a name is its time."""
    commits = []
    with closing(workload.plain_database()) as db:
        for uid in (*start, *uids):
            before = workload.read_state(db)
            workload.write(db, uid)
            commits.append(judge.Commit(uid, node, before, workload.read_state(db).digest, float(uid[-1])))
        return commits[len(start):], workload.contents(db)


class Failover(unittest.TestCase):
    """Node 1 commits a1 and a2, and is deposed with x3 and x4 unsent. Node 2 goes on with b5 and b6."""

    def setUp(self):
        first, _ = serve(1, ["a1", "a2", "x3", "x4"])
        second, _ = serve(2, ["b5", "b6"], ["a1", "a2"])
        self.states = {commit.uid: State(commit.uid, commit.digest) for commit in first + second}
        self.evidence = judge.Evidence(
            commits=first + second, acks={"a1": 1.5, "b6": 6.5}, reads={1: self.shows("a1", "x4", "a2", "b6")},
            logged=[judge.Logged(table, uid, "ROLLED_BACK") for table, uid in (
                ("ledger", "x3"), ("ledger", "x4"), ("account", "x4"), ("account", "x4"), ("ticket", "x4"))])
        self.ends_with("a1", "a2", "b5", "b6")

    def shows(self, *uids):
        """The states that these commits left."""
        return [self.states[uid] for uid in uids]

    def ends_with(self, *uids):
        """Both files hold these transactions."""
        self.evidence.files = {node: serve(node, uids)[1] for node in (1, 2)}

    def finds(self, *kinds):
        """Exactly these kinds of anomalies."""
        self.assertEqual(set(kinds), {anomaly.kind for anomaly in judge.all_of(self.evidence)})

    def test_a_rollback_of_unacknowledged_commits_is_correct(self):
        self.finds()

    def test_an_acknowledged_commit_is_rolled_back(self):
        self.evidence.acks["x3"] = 3.5
        self.finds("lost")

    def test_a_handover_loses_a_commit(self):
        self.evidence.handovers.append(judge.Handover(3.5, 4.5))
        self.finds("lost in a handover")

    def test_two_primaries_read_the_same_state(self):
        self.ends_with("a1", "a2", "x3", "x4", "b5", "b6")
        self.evidence.logged, self.evidence.reads = [], {}
        self.finds("not serializable")

    def test_a_later_commit_is_ordered_first(self):
        self.evidence.acks["b6"] = 4.5
        self.finds("reordered")

    def test_a_request_runs_twice(self):
        self.evidence.commits.append(self.evidence.commits[0])
        self.finds("replayed")

    def test_a_row_of_a_rolled_back_commit_stays(self):
        self.evidence.files[2]["ticket"].append((9, 9, "x3"))
        self.finds("unequal")

    def test_equal_files_that_lack_a_part_of_a_commit(self):
        for file in self.evidence.files.values():
            file["ticket"].pop()
        self.finds("unequal")

    def test_a_key_is_skipped(self):
        for file in self.evidence.files.values():
            file["ledger"][-1] = (7, "b6")
        self.finds("gap")

    def test_a_row_that_no_application_wrote(self):
        self.ends_with("a1", "a2", "b5", "b6", "z7")
        self.finds("invented")

    def test_a_reader_sees_a_part_of_a_commit(self):
        self.evidence.reads[2] = [State("a2", self.states["a1"].digest)]
        self.finds("torn")

    def test_a_standby_shows_a_commit_that_is_rolled_back(self):
        self.evidence.reads[2] = self.shows("x3")
        self.finds("dirty read")

    def test_a_file_goes_back(self):
        self.evidence.reads[2] = self.shows("a2", "a1")
        self.finds("went back")

    def test_each_rolled_back_row_must_be_in_a_conflict_log(self):
        complete = self.evidence.logged
        for missing in range(len(complete)):
            self.evidence.logged = complete[:missing] + complete[missing + 1:]
            self.finds("not kept")

    def test_a_conflict_about_a_commit_that_stayed(self):
        for entry in (judge.Logged("ledger", "a2", "ROLLED_BACK"), judge.Logged("account", "a2", "OVERWRITTEN")):
            self.evidence.logged.append(entry)
            self.finds("false conflict")
            self.evidence.logged.pop()
