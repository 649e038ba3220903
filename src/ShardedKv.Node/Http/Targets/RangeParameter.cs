namespace ShardedKv.Node.Http.Targets;

/// <summary>A parameter in the query of what many keys are asked for.</summary>
/// <param name="Given">The name as it stands in the query.</param>
/// <param name="Word">The same for both spellings of a key: without the 64.</param>
/// <param name="IsKey">As <see cref="KeyParameter"/> has it.</param>
internal readonly record struct RangeParameter(string Given, string Word, bool IsKey, byte[] Value);
