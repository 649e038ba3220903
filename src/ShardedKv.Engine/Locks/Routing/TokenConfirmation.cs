using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Locks;

/// <summary>Confirms a fencing token that a key's shard has not seen before (<see cref="TokenUnknown"/>).</summary>
/// <remarks>
/// A write whose token is refuted is sent back to its shard too. Otherwise a delayed copy of the write could still be
/// applied after the caller was told that nothing was done.
/// </remarks>
internal static class TokenConfirmation
{
    /// <summary>Returns the read that is sent to the lock's own shard.</summary>
    public static GetLock QueryFor(LockToken token) => new(token.Lock);

    /// <summary>Decides from the reply of the lock's shard whether the token is the current one.</summary>
    /// <returns>Null if the lock's shard did not answer.</returns>
    public static TokenCheck? CheckResult(LockToken token, KvReply answer) => answer switch
    {
        LockTaken taken when taken.By.Number == token.Number => TokenCheck.Trusted,
        { MaySendAgain: true } => null,
        _ => TokenCheck.Refuted,
    };

    /// <summary>Encodes the same write, with the same session stamp, and adds the result of the check.</summary>
    public static byte[] With(ReadOnlyMemory<byte> command, TokenCheck verdict) =>
        CommandCodec.Encode(
            CommandCodec.Decode(command) with { TokenCheck = verdict, Level = CommandLevel.Of(command) });
}
