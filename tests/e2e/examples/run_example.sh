#!/usr/bin/env bash
# `./run example`, with the README's program and with one of the user's.
source "$(dirname "$0")/../helpers/lib.sh"

step "the README's program"
start example "$source_root/run" example
finish_ok example 600
says example '^b replied: hello$' || fail "it has not got its reply"

step "a program in another folder, with its arguments and its status"
mkdir "$work/my folder"
cd "$work/my folder"
sed 's/int main()/int main(int, char** words)/; s/send("hello")/send(words[1])/; $s/}/return 3; }/' \
    "$source_root/examples/greet.cpp" >mine.cpp
start mine "$source_root/run" example mine.cpp 'good day'
finish mine 600
((status == 3)) || fail "it has ended with status $status"
says mine '^b replied: good day$' || fail "it has not got its reply"

step "a file that does not exist"
start missing "$source_root/run" example yours.cpp
finish missing 60
((status == 2)) || fail "it has ended with status $status"
says missing 'there is no file .*yours.cpp' || fail "it does not name the file"
