test('dissector', python,
  args: files('dissector_test.py'),
  timeout: 120)
