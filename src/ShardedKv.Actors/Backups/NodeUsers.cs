using System.Security.Cryptography;
using ShardedKv.Actors.Administration;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;

namespace ShardedKv.Actors.Backups;

/// <summary>Saves and restores users, roles and tokens without the HTTP server. Each method makes one attempt, and
/// throws a <see cref="NodeCallException"/> if another may succeed.</summary>
internal sealed class NodeUsers(ShardedKvExtension node)
{
    private const int StampCharacters = 16;

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(3);

    public async Task<byte[]> SaveAsync() => Saved(await NewestAsync().ConfigureAwait(false));

    /// <summary>A restore point is worth having even while the meta group confirms nothing.</summary>
    /// <param name="own">The node's own copy.</param>
    public async Task<byte[]> SaveNewestKnownAsync(ReadOnlyMemory<byte> own) =>
        await node.Access.ConfirmAsync(Wait).ConfigureAwait(false) is { } newest
            ? Saved(newest)
            : SavedAccess.Write(AccessState.Decode(own));

    /// <exception cref="Core.Operations.BackupException">The restore is refused.</exception>
    public async Task<AccessRestoredDocument> RestoreAsync(AccessRestoreDocument request)
    {
        var restore = new AccessRestore(
            SavedAccess.Read(request.Content.Bytes.Span), request.Overwrite == true,
            RandomNumberGenerator.GetBytes(AccessState.SigningKeyBytes),
            RandomNumberGenerator.GetHexString(StampCharacters, lowercase: true));
        var answer = new AccessRestoredDocument { Warnings = [AccessRestore.Warning] };
        if (request.Check == true)
        {
            _ = Decide(await NewestAsync().ConfigureAwait(false));
            return answer;
        }

        var version = await ChangeAsync(Decide).ConfigureAwait(false);
        answer.UnconfirmedNodes = await node.Access.SpreadAsync(version).ConfigureAwait(false);
        return answer;

        byte[] Decide(StoredAccess newest)
        {
            var next = restore.Apply(AccessState.Decode(newest.Content), TimeProvider.System.GetUtcNow());
            answer.LoginRequired = next.IsLoginRequired;
            return next.Encode();
        }
    }

    /// <returns>The version of the change.</returns>
    public Task<long> RequireLoginAsync() => ChangeAsync(newest => (AccessState.Decode(newest.Content) with
    {
        IsLoginRequired = true,
        SigningKey = RandomNumberGenerator.GetBytes(AccessState.SigningKeyBytes),
    }).Encode());

    private static byte[] Saved(StoredAccess stored) => SavedAccess.Write(AccessState.Decode(stored.Content));

    private static NodeCallException NotNow(string reason) => new(reason, isAnswered: true);

    private async Task<long> ChangeAsync(Func<StoredAccess, byte[]> decide)
    {
        var (outcome, version) = await node.Access.ChangeAsync(
            newest => Task.FromResult(decide(newest)), TimeProvider.System.GetTimestamp(), Wait).ConfigureAwait(false);
        return outcome == ReplaceOutcome.Applied ? version : throw NotNow("the meta group did not confirm the change");
    }

    private async Task<StoredAccess> NewestAsync() =>
        await node.Access.ConfirmAsync(Wait).ConfigureAwait(false) ?? throw NotNow("the meta group has no leader");
}
