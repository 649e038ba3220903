namespace ShardedKv.Cli.Terminal;

/// <summary>Standard output takes nothing: a full disk, as a rule.</summary>
internal sealed class OutputException(string message) : Exception(message);
