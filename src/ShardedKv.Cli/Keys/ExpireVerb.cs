using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv expire</c>: changes how long a key stays, and prints its new revision.</summary>
internal static class ExpireVerb
{
    private const string Never = "never";

    public static Command Create()
    {
        var verb = new StoreVerb(new WriteOptions());
        var after = new Argument<string>("after")
        {
            Description = "The time after which the key is deleted, such as 30s, 10m, 12h or 7d. "
                + $"'{Never}' removes the TTL.",
        };
        var command = new Command(
            "expire",
            "Set or remove a key's time to live (TTL) without changing its value. Prints the new revision. "
            + "Exit code 1 if the key is absent.");
        verb.AddTo(command);
        command.Arguments.Add(after);
        command.SetAction((arguments, cancellation) =>
        {
            var text = arguments.GetValue(after)!;
            TimeSpan? time = text == Never ? null : ExpiryOption.Read("expire", text);
            return verb.RunAsync(arguments, (key, _) => Task.FromResult<KvRequest>(new Expire(key, time)), WriteVerb.PrintAsync, cancellation);
        });
        return command;
    }
}
