using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Locks;

/// <summary>Confirms a fencing token that a key's shard has not seen before (<see cref="TokenUnknown"/>).</summary>
/// <remarks>A refuted write goes back to its shard, too. Otherwise a delayed copy of it could still be applied after
/// the caller was told that nothing was done.</remarks>
internal static class TokenConfirmation
{
    /// <summary>The read that the lock's shard is asked.</summary>
    public static GetLock Question(LockToken token) => new(token.Lock);

    /// <returns>Null: the lock's shard did not answer.</returns>
    public static TokenCheck? Verdict(LockToken token, KvReply answer) => answer switch
    {
        LockTaken taken when taken.By.Number == token.Number => TokenCheck.Trusted,
        { MaySendAgain: true } => null,
        _ => TokenCheck.Refuted,
    };

    /// <summary>The same write under the same session stamp, with the verdict.</summary>
    public static byte[] With(ReadOnlyMemory<byte> command, TokenCheck verdict) =>
        CommandCodec.Encode(CommandCodec.Decode(command) with { TokenCheck = verdict, Level = CommandLevel.Of(command) });
}
