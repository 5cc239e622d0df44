"""Services on replicated topics, where an operator or another instance gets in their way."""

import glob
import os
import shutil
import subprocess
import unittest

import bowline
from bowline import EventKind
from nodes import PATIENCE, Case, messages_in, poll_until
from topics_test import events_in


class Services(Case):
    def replica_keys(self, name, **changes):
        return {"journal": f"{self.folder}/{name}", "replicas": "orders=r1,r2,reports=r3,r4", "failover_after": "1min",
                "peers_max": 8, **changes}

    def replica(self, name, **changes):
        keys = self.keys(name, log_level="error", **self.replica_keys(name, **changes))
        process = subprocess.Popen([os.environ["BOWLINE"], "node", *(f"-o{key}={it}" for key, it in keys.items())],
                                   stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def serve(self, engine, orders):
        """Submits the orders, and sends a result for each. Returns the publisher of those."""
        results = engine.publish("reports", submit=True, service="matcher")
        gateway = engine.publish("orders", submit=True)
        for order in orders:
            gateway.send(order, timeout=PATIENCE)
        self.subscription = engine.subscribe("orders", start="first")
        for order in messages_in(poll_until(engine, lambda items: len(messages_in(items)) == len(orders))):
            results.set_cause(order.number)
            results.send(order.data)
        results.wait_for_commit(timeout=PATIENCE)
        return results

    def reports(self):
        with bowline.JournalReader(f"{self.folder}/r3", "reports") as reader:
            return [it.data for it in reader]

    def wait_for_events(self, engine, kind):
        items = poll_until(engine, lambda items: events_in(items, kind))
        return [(it.topic, it.first, it.last) for it in events_in(items, kind)]

    def begin_orders_anew(self, replicas):
        for process in replicas:
            process.kill(), process.wait()
        shutil.rmtree(f"{self.folder}/r1"), shutil.rmtree(f"{self.folder}/r2")
        shutil.rmtree(f"{self.folder}/{self.mode}/replica-records")

    def test_orders_that_begin_anew_get_their_results_under_the_same_name(self):
        self.replica("r3"), self.replica("r4")
        for orders in [b"a", b"b"], [b"c"]:
            other = self.replica("r1")
            with self.node("r2", **self.replica_keys("r2")) as engine:
                self.serve(engine, orders)
            self.begin_orders_anew([other])
        self.assertEqual(self.reports(), [b"a", b"b", b"c"])

    def test_each_days_orders_get_their_results_once_under_one_name(self):
        group = {"replicas": "mon=r1,r2,tue=r1,r2,reports=r1,r2", "replica_groups": "desk=mon,tue,reports"}

        def trade(engine, day, count, is_new):
            results = engine.publish("reports", submit=True, service="matcher")
            if is_new:
                gateway = engine.publish(day, submit=True)
                for _ in range(count):
                    gateway.send(day.encode(), timeout=PATIENCE)
            with engine.subscribe(day, positions=[engine.load_snapshot(day, PATIENCE).position]):
                for order in messages_in(poll_until(engine, lambda items: len(messages_in(items)) == count)):
                    results.set_cause(order.number)
                    results.send(order.data)
                results.wait_for_commit(timeout=PATIENCE)
                self.assertRaisesRegex(bowline.Error, "publish the service again", results.set_cause, 1)
            self.assertTrue(all(map(results.is_committed, range(1, count + 1))))
            results.close()
            self.wait_for_events(engine, EventKind.TOPIC_CLOSED)

        self.replica("r1", **group)
        for days in [("mon", 3, True), ("tue", 2, True)], [("mon", 3, False), ("tue", 2, False)]:
            with self.node("r2", **self.replica_keys("r2", **group)) as engine:
                for day in days:
                    trade(engine, *day)
        with bowline.JournalReader(f"{self.folder}/r2", "reports") as reader:
            self.assertEqual([(it.data, it.submitter) for it in reader],
                             [(b"mon", "service matcher")] * 3 + [(b"tue", "service matcher")] * 2)

    def test_yesterdays_topic_is_not_taken_for_the_input_after_a_restart_in_the_evening(self):
        group = {"replicas": "mon=r1,r2,tue=r1,r2,reports=r1,r2", "replica_groups": "desk=mon,tue,reports"}
        cases = {"cancels": (True, False), "loads": (True, True), "stays": (False, False), "both": (False, True)}

        def close(engine, results):
            results.close()
            self.wait_for_events(engine, EventKind.TOPIC_CLOSED)

        def read(engine, day, loads):
            positions = [engine.load_snapshot(day, PATIENCE).position] if loads else []
            subscription = engine.subscribe(day, start="first", positions=positions)
            poll_until(engine, lambda items: len(messages_in(items)) == 1)
            return subscription

        def answer(results, day):
            results.set_cause(1)
            results.send(day.encode())
            results.wait_for_commit(timeout=PATIENCE)

        self.replica("r1", **group)
        with self.node("r2", **self.replica_keys("r2", **group)) as engine:
            for day in "mon", "tue":
                gateway = engine.publish(day, submit=True)
                gateway.send(b"order", timeout=PATIENCE)
                gateway.wait_for_commit(timeout=PATIENCE)
            with read(engine, "mon", True):
                for name in cases:
                    results = engine.publish("reports", submit=True, service=name)
                    answer(results, "mon")
                    close(engine, results)
        for name, (cancels, loads) in cases.items():
            with self.node("r2", **self.replica_keys("r2", **group)) as engine:
                results = engine.publish("reports", submit=True, service=name)
                monday = read(engine, "mon", True)
                if cancels:
                    monday.cancel()
                close(engine, results)
                results = engine.publish("reports", submit=True, service=name)
                with read(engine, "tue", loads):
                    answer(results, "tue")
        with bowline.JournalReader(f"{self.folder}/r2", "reports") as reader:
            self.assertEqual([(it.data, it.submitter) for it in reader],
                             [(day, f"service {name}") for day in (b"mon", b"tue") for name in cases])

    def test_another_replicated_topic_is_not_taken_for_the_input(self):
        group = {"replicas": "orders=r1,r2,prices=r1,r2,reports=r1,r2", "replica_groups": "desk=orders,prices,reports"}

        def submit_and_read(topic, count):
            for _ in range(count):
                gateways[topic].send(b"x", timeout=PATIENCE)
            poll_until(engine, lambda items: len(messages_in(items)) == count)

        def answer(cause):
            results.set_cause(cause)
            results.send(b"%d" % cause)
            results.wait_for_commit(timeout=PATIENCE)

        def publish_again():
            results.close()
            self.wait_for_events(engine, EventKind.TOPIC_CLOSED)
            return engine.publish("reports", submit=True, service="matcher")

        self.replica("r1", **group)
        with self.node("r2", **self.replica_keys("r2", **group)) as engine:
            gateways = {topic: engine.publish(topic, submit=True) for topic in ("orders", "prices")}
            results = engine.publish("reports", submit=True, service="matcher")
            engine.subscribe("prices", start="first")
            submit_and_read("prices", 5)
            with engine.subscribe("orders", positions=[engine.load_snapshot("orders", PATIENCE).position]) as orders:
                submit_and_read("orders", 2)
                positions = orders.positions()
            answer(1)  # after the subscription has ended
            warning = "takes 'orders' for its input, but this node has also read message 1 of 'prices'"
            poll_until(engine, lambda _: any(warning in it for it in self.log))  # another thread writes the log
            engine.subscribe("orders", positions=positions)
            submit_and_read("orders", 1)
            results = publish_again()
            submit_and_read("prices", 1)
            answer(1)  # a repeat, although only the other topic has had a message since
            answer(2)
        with bowline.JournalReader(f"{self.folder}/r2", "reports") as reader:
            self.assertEqual([it.data for it in reader], [b"1", b"2"])

    def test_a_topic_that_was_read_and_cancelled_leaves_the_input_known(self):
        group = {"replicas": "ref=r1,r2,orders=r1,r2,reports=r1,r2", "replica_groups": "desk=ref,orders,reports"}
        self.replica("r1", **group)
        with self.node("r2", **self.replica_keys("r2", **group)) as engine:
            results = engine.publish("reports", submit=True, service="matcher")
            for topic in "ref", "orders":
                subscription = engine.subscribe(topic, start="first")
                engine.publish(topic, submit=True).send(b"x", timeout=PATIENCE)
                poll_until(engine, messages_in)
                if topic == "ref":
                    subscription.cancel()
            results.set_cause(1)
            results.send(b"fill")
            results.wait_for_commit(timeout=PATIENCE)
        self.assertEqual([line for line in self.log if "set_input" in line], [])

    def test_an_instance_that_is_no_replica_is_told_which_of_those_have_none(self):
        self.replica("r3"), self.replica("r4")
        replicas = [self.replica("r1"), self.replica("r2")]
        with self.node("service", peers_max=8) as engine:
            self.serve(engine, [b"a"])
        self.begin_orders_anew(replicas)
        self.replica("r1"), self.replica("r2")
        with self.node("service", peers_max=8) as engine:
            results = self.serve(engine, [b"b", b"c"])
            self.assertEqual(self.wait_for_events(engine, EventKind.RESULTS_MISSING), [("reports", 1, 1)])
            self.assertEqual([results.is_committed(1), results.is_committed(2)], [False, True])
        self.assertEqual(self.reports(), [b"a", b"c"])

    def test_an_instance_without_a_subscription_ends_when_its_input_has_begun_anew(self):
        self.replica("r3"), self.replica("r4")
        replicas = [self.replica("r1"), self.replica("r2")]
        with self.node("paused", peers_max=8) as paused:
            results = self.serve(paused, [b"a"])
            self.subscription.cancel()
            self.begin_orders_anew(replicas)
            self.replica("r1")
            with self.node("r2", **self.replica_keys("r2")) as engine:
                self.serve(engine, [b"b"])
            results.send(b"result of a lost order")
            self.wait_for_events(paused, EventKind.TOPIC_CLOSED)
            self.assertRaises(bowline.Error, results.send, b"another")
        self.assertEqual(self.reports(), [b"a", b"b"])

    def test_a_result_with_a_cause_that_does_not_exist_silences_no_service_unnoticed(self):
        self.replica("r1", failover_after="500ms"), self.replica("r3"), self.replica("r4")
        with self.node("stray", peers_max=8) as engine:
            stray = engine.publish("reports", submit=True, service="matcher")
            stray.set_cause(1000)
            stray.wait_for_commit(stray.send(b"stray"), timeout=PATIENCE)
        with self.node("r2", **self.replica_keys("r2", failover_after="500ms")) as engine:
            results = self.serve(engine, [b"a"])
            self.assertEqual(self.wait_for_events(engine, EventKind.RESULTS_MISSING)[0], ("reports", 1, 1000))
            self.assertFalse(results.is_committed(1))

    def test_numbers_that_are_used_again_after_results_without_an_input_are_reported(self):
        other = self.replica("r1")
        self.replica("r3"), self.replica("r4")
        with self.node("r2", **self.replica_keys("r2")) as engine:
            orders = engine.publish("orders", submit=True)
            orders.wait_for_commit(orders.send(b"buy", timeout=PATIENCE), timeout=PATIENCE)
            results = engine.publish("reports", submit=True, service="matcher")
            results.set_cause(3)
            results.wait_for_commit(results.send(b"old"), timeout=PATIENCE)
        other.kill(), other.wait()
        socket = f"{self.folder}/r2.sock"
        with self.node("r2", control_socket=socket, **self.replica_keys("r2")) as engine:
            with subprocess.Popen([os.environ["BOWLINE"], "ctl", "--socket", socket, "force-leader", "orders"],
                                  stdout=subprocess.DEVNULL) as force:
                poll_until(engine, lambda _: force.poll() is not None)
            results = engine.publish("reports", submit=True, service="matcher")
            engine.subscribe("orders", start="first")
            poll_until(engine, messages_in)
            results.set_cause(1)
            results.send(b"again")
            self.assertEqual(self.wait_for_events(engine, EventKind.RESULTS_MISSING)[0], ("reports", 2, 3))

    def test_a_snapshot_does_not_wait_for_the_results_of_another_input(self):
        lists = {"replicas": "orders=r1,r2,quotes=r1,r2"}
        self.replica("r1", **lists)
        with self.node("r2", **self.replica_keys("r2", **lists)) as engine:
            position = engine.load_snapshot("orders", PATIENCE).position
            for topic in "orders", "quotes":
                engine.publish(topic, submit=True).send(b"one", timeout=PATIENCE)
                engine.subscribe(topic, start="first")
                poll_until(engine, messages_in)
            marks = engine.publish("marks", submit=True, service="marker")
            marks.set_input("quotes")
            marks.set_cause(1)
            marks.send(b"this topic has no leader")
            engine.save_snapshot(position._replace(next=2), b"book")
            poll_until(engine, lambda _: glob.glob(f"{self.folder}/r2/*/snapshot.0*"))
            verdict = subprocess.run([os.environ["BOWLINE"], "journal", "verify", f"{self.folder}/r2"],
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True)
            self.assertNotIn("not part of the journal", verdict.stdout)

    def test_both_instances_hear_that_their_results_differ(self):
        self.replica("r3"), self.replica("r4")
        with self.node("one", peers_max=8) as one, self.node("other", peers_max=8) as other:
            instances = [it.publish("reports", submit=True, service="matcher") for it in (one, other)]
            for results in instances:
                results.wait_for_leader(PATIENCE)
            for results, text in zip(instances, (b"filled", b"refused")):
                results.set_cause(7)
                results.wait_for_commit(results.send(text), timeout=PATIENCE)
            for engine in other, one:
                self.assertEqual(self.wait_for_events(engine, EventKind.RESULTS_DIFFER), [("reports", 7, 7)])
        self.assertEqual(self.reports(), [b"filled"])

    def test_results_that_the_topic_has_take_no_room(self):
        self.replica("r3"), self.replica("r4")
        for count, timeout in (500, PATIENCE), (510, 0):
            with self.node("service", peers_max=8) as engine:
                results = engine.publish("reports", submit=True, service="matcher", history_bytes=65536)
                results.wait_for_leader(PATIENCE)
                results.set_cause(1)
                for _ in range(count):
                    results.send(bytes(500), timeout=timeout)
                results.wait_for_commit(timeout=PATIENCE)
        self.assertEqual(len(self.reports()), 510)

    def test_replicas_report_that_they_disagree_about_retention(self):
        self.replica("r1", failover_after="500ms", journal_retain_since_snapshot="orders")
        with self.node("r2", **self.replica_keys("r2", failover_after="500ms")) as engine:
            poll_until(engine, lambda _: "disagree about 'journal_retain_since_snapshot'" in "".join(self.log))

    def test_the_advice_of_the_last_replica_works(self):
        keys = {"replicas": "orders=r1,r2,r3", "failover_after": "500ms"}
        lost = [self.replica("r1", **keys), self.replica("r2", **keys)]
        with self.node("r3", replica_priority="low", **self.replica_keys("r3", **keys)) as engine:
            orders = engine.publish("orders", submit=True)
            for process in reversed(lost):  # the second commit needs r3, which is therefore in sync
                orders.wait_for_commit(orders.send(b"before", timeout=PATIENCE), timeout=PATIENCE)
                process.kill()
                process.wait()
            poll_until(engine, lambda _: "with an empty journal under the name of a lost one" in "".join(self.log))
            self.replica("r1", journal=f"{self.folder}/new", **keys)
            orders.wait_for_commit(orders.send(b"after"), timeout=PATIENCE)


if __name__ == "__main__":
    unittest.main()
