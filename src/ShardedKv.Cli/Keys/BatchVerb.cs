using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv batch</c>: prints a reply for each operation.</summary>
internal static class BatchVerb
{
    public static Command Create()
    {
        var verb = new StoreVerb(new WriteOptions(), hasKey: false);
        var input = new TextInput("batch", "operations");
        var command = new Command(
            "batch",
            "Run several operations on keys of one shard, in order and in one step. The input is a JSON list such as "
            + "[{\"op\":\"get\",\"key\":\"owner\"},{\"op\":\"put\",\"key\":\"owner\",\"value\":\"dave\"}]. "
            + $"The ops are {KeyOperations.Names}. Prints a list of their replies. "
            + "Exits with 0 if all succeed, and otherwise with the code of the first that failed.");
        verb.AddTo(command);
        input.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var failed = default(KvReply);
            var code = await verb.RunAsync(
                arguments,
                async token => await input.ReadAsync(arguments, BatchJson.TextBytesMax, BatchJson.Read, token).ConfigureAwait(false),
                async reply =>
                {
                    var done = (BatchDone)reply;
                    failed = done.Replies.FirstOrDefault(one => !StoreVerb.IsDone(one));
                    await Output.BytesAsync(PrintableText.OfJson(BatchJson.Write(done))).ConfigureAwait(false);
                },
                cancellation).ConfigureAwait(false);
            return failed is null ? code : (int)StoreVerb.Code(failed);
        });
        return command;
    }
}
