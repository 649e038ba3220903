namespace ShardedKv.Cli.Up;

/// <summary>The directory cannot be used; the message names it and the remedy.</summary>
internal sealed class UpDirectoryException(string message) : Exception(message);
