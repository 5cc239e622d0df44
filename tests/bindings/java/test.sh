#!/usr/bin/env bash
# The linters and tests of the Java library, apart from the behaviours that all languages share.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
need_command javac nm readelf
here=$source_root/tests/bindings/java

step "javac and the C compiler have no warning"
"$here/build.sh" "$work"
cd "$work"
java=(./java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC)
start orphan "${java[@]}" Operation ownerEnds # it mostly waits

step "no line is longer than 120 characters"
find "$source_root"/{java,bench/java,examples/tutorial} "$here" -name target -prune -o -name '*.java' -exec cat {} + |
    lacks - -E '.{121}' || fail "the lines above are too long"

step "each native method has its function"
diff <(grep -o 'Java_bowline_Native_\w*' include/bowline_Native.h | sort) \
    <(nm -D --defined-only classes/bowline/libbowline_jni.so | grep -o 'Java_.*' | sort)

step "the structs and constants are those of the C headers"
cc -std=c11 -I"$source_root/include" "$here/layouts.c" "$BOWLINE_LIBRARY" -Wl,-rpath,"${BOWLINE_LIBRARY%/*}" -o layouts
./layouts >layouts.txt
./java Layouts layouts.txt

step "the tests, while the JVM checks each use of JNI"
cp "$here/../gap.pcap" .
./java -XX:TieredStopAtLevel=1 -Xcheck:jni Tests | tee tests.out
lacks tests.out WARNING || fail "the JVM objects to the JNI layer"

step "JUnit runs the simulated world, whose library the JNI layer does not need"
readelf -d classes/bowline/libbowline_jni.so | lacks - bowline-testing || fail "it is linked"
junit=$(printf '/usr/share/java/%s.jar:' junit-jupiter-{api,engine} junit-platform-{commons,console,engine,launcher,reporting} \
    opentest4j{,-reporting-{events,schema}} apiguardian-api picocli)classes
javac -J-XX:TieredStopAtLevel=1 -Xlint:all,-path -Werror -cp "$junit" -d classes "$here"/junit/*.java \
    "$source_root"/examples/tutorial/src/test/java/*.java
"${java[@]}" -Xcheck:jni -cp "$junit" org.junit.platform.console.ConsoleLauncher --disable-banner --fail-if-no-tests \
    -c WorldTest -c WorldFaultsTest -c CountingTest | tee junit.out
lacks junit.out WARNING || fail "the JVM objects to the JNI layer"

step "an abort of the JVM prints the seed and the faults"
(ulimit -c 0 && "${java[@]}" -cp "$junit" -Xmx32m -XX:+CrashOnOutOfMemoryError -XX:+SuppressFatalErrorMessage WorldFaultsTest) \
    >abort.txt 2>&1 && fail "it has not aborted"
for text in BOWLINE_SEEDS=4711 'a is paused'; do
    grep -q "$text" abort.txt || fail "it has not said: $text"
done

step "a flood allocates nothing, even without the optimizations that could hide an allocation"
./java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmn8m Flood

step "the log, the checked mode, a second class loader, a closed memory segment and a sender on hold"
start own "${java[@]}" -Dbowline.checked=true Operation log checked loadTwice closedSegment heldSender
finish_ok own 60
says own '^\{"time":.*"node":"lost"' || fail "the JSON log is not on standard error"

step "shutdown hooks close their engines"
start hooks "${java[@]}" Operation hooks
finish_ok hooks 60
for text in 'hook of '{ended,reads-true,reads-false,exits} 'stopped by its owner' 'a shutdown hook has closed' \
    "'main' has called System.exit"; do
    says hooks "$text" || fail "it has not said: $text"
done

step "an engine whose thread has ended is closed"
finish_ok orphan 60

step "the JNI layer has no run path, and finds the library where the system does"
readelf -d classes/bowline/libbowline_jni.so | lacks - -E 'PATH|\[.*/' || fail "it has the path above"
LD_LIBRARY_PATH=${BOWLINE_LIBRARY%/*} env -u BOWLINE_LIBRARY "${java[@]}" Operation loadTwice

step "without a variable, it takes the libraries of its build, unless another user could have replaced them"
[[ $(<classes/bowline/library-folder.txt) == "${BOWLINE_LIBRARY%/*}" ]] || fail "the build has not noted the folder"
install -d -m 755 prefix prefix/lib other
install -m 755 "$BOWLINE_LIBRARY" prefix/lib/libbowline.so.1
install -m 755 "${BOWLINE_LIBRARY%/*}/../testing/libbowline-testing.so.1" prefix/lib
ln prefix/lib/* other
printf %s "$work/prefix/lib" >classes/bowline/library-folder.txt
# taken_from FOLDER [VARIABLE=VALUE]: prints how many of the two libraries come from there.
taken_from() {
    env -u BOWLINE_LIBRARY -u LD_LIBRARY_PATH "${@:2}" "${java[@]}" Libraries >maps.txt 2>refusal.txt || true
    grep -c "/$1/libbowline" maps.txt || true
}
# is_passed_over PATH: a library that is installed on this machine may be taken instead.
is_passed_over() {
    (($(taken_from prefix/lib) == 0)) && { [[ -s maps.txt ]] || grep -q "another user can change .*/$1\.$" refusal.txt; }
}
(($(taken_from prefix/lib) == 2)) || fail "they were not found: $(cat refusal.txt)"
env -u BOWLINE_LIBRARY -u LD_LIBRARY_PATH "${java[@]}" Operation loadTwice
(($(taken_from other "LD_LIBRARY_PATH=$work/other") == 2)) || fail "LD_LIBRARY_PATH does not come first"
for path in prefix prefix/lib/libbowline.so.1; do
    chmod o+w "$path"
    is_passed_over "$path" || fail "it is accepted that everybody can write to $path"
    chmod o-w "$path"
done
if chown 12345 prefix/lib 2>/dev/null; then
    is_passed_over prefix/lib || fail "another user's folder is accepted"
    chown 12345 classes
    (($(taken_from prefix/lib) == 2)) || fail "the owner of the classes is not trusted"
else
    echo "left out in part: a library of another user: needs the right to change a file's owner"
fi

step "a temporary directory that cannot be used is refused with advice, which works"
"${java[@]}" -Djava.io.tmpdir=missing Behaviours errors 2>missing.txt && fail "it was accepted"
grep -q 'into missing.*-Dbowline.tmpdir' missing.txt || fail "no advice: $(cat missing.txt)"
"${java[@]}" -Djava.io.tmpdir=missing -Dbowline.tmpdir=. Behaviours errors
if unshare --mount true 2>/dev/null; then
    mkdir strict
    unshare --mount sh -c 'mount -t tmpfs -o noexec tmpfs strict && exec "$@"' sh \
        "${java[@]}" -Djava.io.tmpdir=strict Behaviours errors 2>strict.txt && fail "it was accepted"
    grep -q 'strict is mounted with noexec.*-Dbowline.tmpdir' strict.txt || fail "no advice: $(cat strict.txt)"
fi

step "a library that is too old is refused with advice"
cc -shared -x c /dev/null -Wl,-soname,libbowline.so.1 -o old.so
BOWLINE_LIBRARY=$work/old.so ./program errors 2>old.txt && fail "it was accepted"
grep -q 'cannot load Bowline: .*Install a libbowline1 as new as this jar' old.txt || fail "no advice: $(cat old.txt)"
