"""Every command reads a symbol by the same rule, however its file was saved."""

import unittest

from commands import Commands

SPELLINGS = ["\ufeffAAPL,1", '"AAPL",2', "AAPL\r", '\ufeff"AAPL"\r', "  AAPL 5", "AAPL\u00a0,6", '" AAPL ";7',
             "AAPL\t8"]
OTHERS = ["MSFT,1", '"AAPL B",2', '"AAPL,C",3', '"AAPL""D",4', "aapl,5"]


def lines(texts):
    return "".join(f"{text}\n" for text in texts).encode()


class Symbols(Commands):
    def publish(self, data, *options, **expected):
        return self.run_as("feed", "pub", "md", "--lines", "--keyed", *options, stdin=data, **expected)[1]

    def test_a_subscriber_gets_each_spelling_unchanged(self):
        (self.folder / "wanted").write_bytes('\ufeff"AAPL B"\r\n'.encode())
        reader = self.start("sub", "md", "--lines", "--until-end", "--key", '"AAPL"\r', "--key", '"AAPL,C"',
                            "--key-file", "wanted", "--name", "reader", *self.on_host)
        said = self.publish(lines(SPELLINGS + OTHERS), "--wait-for", "1", "--hold-for", "reader")
        self.assertEqual(self.ends(reader)[0], lines(SPELLINGS + OTHERS[1:3]))
        self.assertNotIn("has the symbol", said)

    def test_a_retired_key_stays_free_in_a_recording_and_its_replay(self):
        day = lines(["A 1", "A gone", "B 2", '"B", "gone"\r', "C 3", "C\tgone now", "D gone2"])
        self.publish(day, "--keys-max", "1", status=1, says="line 3 .*--retire-on")
        recorder = self.start("sub", "md", "--journal", "copy", "--count", "7", "--name", "recorder", *self.on_host)
        self.publish(day, "--keys-max", "1", "--retire-on", "gone", "--wait-for", "1", "--hold-for", "recorder")
        self.ends(recorder)
        self.run_as("feed", "pub", "--replay", "copy", "--speed", "max", "-o", "journal=again")
        self.publish(b"D 4\nE 5\n", "--keys-max", "1", "--restore-latest", "-o", "journal=again", status=1,
                     says="line 2 .*has a new key")
        self.publish(b"A gone " + 950 * b"x", "--retire-on", "gone", "--history", "64KiB", status=1,
                     says="112 more bytes.*--history")

    def test_journal_cat_marks_the_message_that_retires_a_key(self):
        self.publish(lines(["A 1", "A gone", "A 2"]), "--retire-on", "gone", "-o", "journal=day")
        for topic in ("md", "*"):
            reader = self.start("journal", "cat", "day", topic, "--lines", "--label", "--retirements")
            self.assertEqual(self.ends(reader)[0],
                             lines(["feed md 1 - A 1", "feed md 2 retires A gone", "feed md 3 - A 2"]))

    def test_journal_cat_reads_its_keys_alike(self):
        self.publish(lines(SPELLINGS + OTHERS), "-o", "journal=day")
        for key, wanted, says in (("AAPL", SPELLINGS, "^"), ('\ufeff"AAPL"\r', SPELLINGS, "^"),
                                  ("AAPL B", OTHERS[1:2], "^"), ("AAPL,MSFT", [], "taken as one symbol")):
            reader = self.start("journal", "cat", "day", "md", "--lines", "--key", key)
            self.assertEqual(self.ends(reader, says=says)[0], lines(wanted), key)

    def test_pub_warns_once_of_symbols_that_nobody_will_ask_for(self):
        for line, says in ((b"AAPL;1,5", "ends a symbol"), (b"AAPL|1", "ends a symbol"), (b"A,1\rB,2", "a CR alone"),
                           (b"NESTL\xc9,1", "not UTF-8")):
            said = self.publish(b"A,0\n" + 2 * (line + b"\n"), says=f"line 2 of standard input has the symbol.*{says}")
            self.assertEqual(said.count("has the symbol"), 1)

    def test_utf16_is_refused_with_the_encoding_to_convert_from(self):
        for encoding in "UTF-16", "UTF-16LE", "UTF-16BE":
            data = "AAPL\n".encode(encoding)
            self.publish(data, status=1, says=f"iconv -f {encoding} -t")
            self.run_as("reader", "sub", "md", "--key-file", "/dev/stdin", stdin=data, status=2,
                        says=f"iconv -f {encoding} -t")


if __name__ == "__main__":
    unittest.main()
