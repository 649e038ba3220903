namespace ShardedKv.Node.Admission;

/// <summary>A request did not get the memory that it needs. Nothing was done, and no response has begun.</summary>
internal sealed class NoMemoryException() : Exception("The node has no memory for the request now.");
