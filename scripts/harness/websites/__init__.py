"""Real web applications on three writing nodes behind a load balancer."""
