# One systemd service per node. systemd searches both directories under the prefixes /usr and /usr/local.
configure_file(input: 'bowline@.service.in', output: 'bowline@.service',
  configuration: {'bindir': get_option('prefix') / get_option('bindir')},
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
install_data('bowline.sysusers', rename: 'bowline.conf', install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
install_data('af_xdp.conf', install_dir: get_option('datadir') / 'bowline' / 'service')
