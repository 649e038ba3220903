namespace ShardedKv.Core.Requests;

/// <summary>Which of its writes a client means, and up to where it knows the answers. So a shard keeps an answer for as long as its client may ask again, and not for a
/// session's whole lifetime as that of an id alone (<see cref="KvWrite.Id"/>).</summary>
/// <param name="Client">Of its own choice, and new after at most half a session's lifetime.</param>
/// <param name="Value">From 1; each write has its own, whatever shard it goes to.</param>
/// <param name="Done">The client never asks again for a write up to this number, which is below <paramref name="Value"/>.</param>
internal sealed record WriteNumber(Guid Client, long Value, long Done);
