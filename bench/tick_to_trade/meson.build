# Tick to trade, for `limit`, `peer-trade` and the NIC trial.
tick_to_trade_options = {
  'include_directories': include_directories('../..'),
  'cpp_args': all_args + isa_args,
  'implicit_include_directories': false,
}
trading_reports_lib = static_library('trading-reports', 'plan.cpp', 'trader_report.cpp',
  dependencies: [fmt, protocol],
  override_options: cold,
  kwargs: tick_to_trade_options)
trading_setup_lib = static_library('trading-setup', 'engine_port.cpp', 'trader_config.cpp',
  dependencies: [fmt, inline_engine_dep],
  override_options: cold,
  kwargs: tick_to_trade_options)
trading_lib = static_library('trading', 'exchange_node.cpp', 'trader.cpp',
  link_with: [trading_reports_lib, trading_setup_lib],
  dependencies: inline_engine_dep,
  override_options: hot,
  kwargs: tick_to_trade_options)
