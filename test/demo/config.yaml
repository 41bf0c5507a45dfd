cooldownSeconds: 0
