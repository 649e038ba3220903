using ShardedKv.Core.Requests;

namespace ShardedKv;

/// <summary>A key with its value.</summary>
/// <param name="Key">The key, without the prefix of the view that read it.</param>
/// <param name="Value">The value.</param>
/// <param name="Revision">The revision of the key's last write, for <see cref="KvWrites.TryReplaceAsync"/>.</param>
/// <param name="ExpiresIn">The time that the key has left, or null if it does not expire.</param>
public sealed record KvEntry<T>(string Key, T Value, Revision Revision, TimeSpan? ExpiresIn);
