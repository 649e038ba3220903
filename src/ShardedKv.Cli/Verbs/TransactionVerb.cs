using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv transaction</c>: prints which list was done, with a reply for each of its operations.</summary>
internal static class TransactionVerb
{
    public static Command Create()
    {
        var verb = new StoreVerb(new WriteOptions(), hasKey: false);
        var input = new TextInput("transaction", "transaction");
        var command = new Command(
            "transaction",
            "Compare keys, then do one of two lists of operations, all of it or nothing, whichever shards the keys lie in. It is a JSON object such as "
            + "{\"if\":[{\"key\":\"owner\",\"ifValue\":\"dave\"}],\"then\":[{\"op\":\"put\",\"key\":\"owner\",\"value\":\"eve\"}],\"else\":[{\"op\":\"get\",\"key\":\"owner\"}]}; "
            + "a comparison has ifRevision, ifValue, ifAbsent or ifPresent, and the ops are those of 'skv batch'. Prints the replies, and the key that did not compare. "
            + "Exit code 0: all comparisons held, and 'then' was done. 9: one did not, and 'else' was done. 3: an operation was refused, and nothing was done.");
        command.Aliases.Add("txn");
        verb.AddTo(command);
        input.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var held = true;
            var code = await verb.RunAsync(
                arguments,
                async token => await input.ReadAsync(arguments, TransactionJson.TextBytesMax, TransactionJson.Read, token).ConfigureAwait(false),
                async reply =>
                {
                    var done = (TransactionDone)reply;
                    held = done.Conflict is null;
                    await Output.BytesAsync(TransactionJson.Write(done)).ConfigureAwait(false);
                },
                cancellation).ConfigureAwait(false);
            return held ? code : (int)ExitCode.ConditionFailed;
        });
        return command;
    }
}
