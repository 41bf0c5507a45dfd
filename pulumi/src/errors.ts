/** Returns the message with its causes. That of a failed request is only "fetch failed". */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) {
    return String(error);
  }
  // An AggregateError has one error for each address of a host, and no message.
  const causes: unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  return [error.message, causes.filter(Boolean).map(messageOf).join(", ")].filter(Boolean).join(": ");
}
