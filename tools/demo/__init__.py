"""The scenes of `./run demo`, and what they share. tools/tasks/demo.sh starts it."""
