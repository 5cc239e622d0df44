# tests/e2e/observe/monitoring.sh tries the same files with a running Prometheus.
test('alert-rules', files('alerts_test.sh'), suite: slow_if_sanitized, timeout: 60)
