using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv transaction</c>: prints which list was done, with a reply for each of its operations.</summary>
internal static class TransactionVerb
{
    /// <summary>The most operations that a warning names.</summary>
    private const int NamedMax = 10;

    public static Command Create()
    {
        var verb = new StoreVerb(new WriteOptions(), hasKey: false);
        var input = new TextInput("transaction", "transaction");
        var command = new Command(
            "transaction",
            "Compare keys, then atomically run one of two lists of operations. The keys can be in any shards. "
            + "The input is a JSON object such as "
            + "{\"if\":[{\"key\":\"owner\",\"ifValue\":\"dave\"}],"
            + "\"then\":[{\"op\":\"put\",\"key\":\"owner\",\"value\":\"eve\"}],"
            + "\"else\":[{\"op\":\"get\",\"key\":\"owner\"}]}. "
            + "A comparison has ifRevision, ifValue, ifAbsent or ifPresent, and the ops are those of 'skv batch'. "
            + "Prints the replies, and the first key whose comparison failed. "
            + "An operation can have a condition of its own. If that fails, only this operation is skipped: "
            + "the others are done, skv prints a warning, and the exit code does not change. "
            + "Put a condition under 'if' to guard the whole list. Exit codes: 0 all comparisons held and 'then' was "
            + "run; 9 a comparison failed and 'else' was run; 3 an operation was refused and nothing was done.");
        command.Aliases.Add("txn");
        verb.AddTo(command);
        input.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var held = true;
            Transaction? asked = null;
            var code = await verb.RunAsync(
                arguments,
                async token => asked = await input
                    .ReadAsync(arguments, TransactionJson.TextBytesMax, TransactionJson.ReadAsWritten, token)
                    .ConfigureAwait(false),
                async reply =>
                {
                    var done = (TransactionDone)reply;
                    held = done.Conflict is null;
                    await Output.BytesAsync(PrintableText.OfJson(TransactionJson.Write(done))).ConfigureAwait(false);
                    if (Skipped(asked!, done) is { } warning)
                    {
                        await ErrorOutput.WarnAsync(warning).ConfigureAwait(false);
                    }
                },
                cancellation).ConfigureAwait(false);
            return held ? code : (int)ExitCode.ConditionFailed;
        });
        return command;
    }

    /// <summary>Names the operations whose own condition failed.</summary>
    /// <returns>Null if there are none.</returns>
    private static string? Skipped(Transaction asked, TransactionDone done)
    {
        var (list, operations) = done.Conflict is null ? ("then", asked.Then) : ("else", asked.Else);
        var skipped = Enumerable.Range(0, Math.Min(operations.Length, done.Replies.Length))
            .Where(index => HasFailedCondition(operations[index], done.Replies[index]))
            .Select(index => $"{index + 1} (key {operations[index].Key})")
            .ToArray();
        var more = skipped.Length > NamedMax ? $" and {skipped.Length - NamedMax} more" : "";
        var what = skipped switch
        {
            [] => null,
            [var only] => $"operation {only} was skipped because its own condition failed",
            _ => $"operations {string.Join(", ", skipped.Take(NamedMax))}{more} "
                + "were skipped because their own conditions failed",
        };
        var others = skipped.Length < operations.Length ? " The other operations were done." : "";
        return what is null
            ? null
            : $"In '{list}', {what}.{others} Put a condition under 'if' to guard the whole list.";
    }

    /// <summary>A conditional delete of an absent key is answered "not found", whatever its condition.</summary>
    private static bool HasFailedCondition(KvRequest operation, KvReply reply) =>
        reply is ConditionFailed || (reply is NotFound && operation.Operands.Condition is not (null or IfAbsent));
}
