"""Programs that studies run beside `prl`."""
