# One careless client beside a quiet one, on real servers.
