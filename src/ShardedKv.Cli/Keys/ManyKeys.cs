using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Keys;

/// <summary>Prints the answer to a request for many keys: what was done to standard output, the rest to standard error with its key.</summary>
internal static class ManyKeys
{
    /// <summary>Keys that are named; of more, only how many there are.</summary>
    private const int NamedMax = 10;

    /// <summary>As 'scan' does.</summary>
    /// <returns>That of the first key that is not shown.</returns>
    public static async Task<ExitCode> PrintAsync(IReadOnlyList<Key> keys, ManyAnswered answer, bool isJson)
    {
        ScannedRow[] rows = [.. keys.Zip(answer.Replies, RowOf).OfType<ScannedRow>()];
        var shown = new Scanned([.. rows], rows.Length, null);
        await Output.BytesAsync(isJson ? PrintableText.OfJson(ScanJson.Lines(shown, ScanContent.Values)) : ScanVerb.Lines(shown, ScanContent.Values, isRaw: false)).ConfigureAwait(false);
        return await NameFailedAsync([.. keys.Zip(answer.Replies)]).ConfigureAwait(false);
    }

    /// <returns>That of the first key; <see cref="ExitCode.Ok"/> when all were done.</returns>
    public static async Task<ExitCode> NameFailedAsync(IReadOnlyList<(Key Key, KvReply Reply)> keys)
    {
        var failed = keys.Where(key => !StoreVerb.IsDone(key.Reply)).ToArray();
        foreach (var (key, reply) in failed.Take(NamedMax))
        {
            await ErrorOutput.LineAsync($"{key}: {Words(reply)}").ConfigureAwait(false);
        }

        if (failed.Length > NamedMax)
        {
            await ErrorOutput.LineAsync($"and {failed.Length - NamedMax} more keys").ConfigureAwait(false);
        }

        return failed.Length == 0 ? ExitCode.Ok : StoreVerb.Code(failed[0].Reply);
    }

    /// <returns>Null if the key was not found.</returns>
    private static ScannedRow? RowOf(Key key, KvReply reply) => reply is Found found
        ? new ScannedRow(key, found.Revision, found.Value) { ExpiresIn = found.ExpiresIn }
        : null;

    public static string Words(KvReply reply) => reply switch
    {
        NotFound => "Not found: The key is absent.",
        Unavailable unavailable => unavailable.Reason,
        OutcomeUnknown unknown => unknown.Reason,
        ReadOnly readOnly => readOnly.Reason,
        Rejected rejected => rejected.Detail,
        Busy => "The cluster is busy; nothing was done. Try again later.",
        TooStale => "No reachable replica is recent enough for this read. Try again later.",
        _ => reply.ToString(),
    };
}
