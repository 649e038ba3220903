using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv increment</c>: prints the sum.</summary>
internal static class IncrementVerb
{
    public static Command Create()
    {
        var verb = new StoreVerb(new WriteOptions());
        var by = new Argument<long?>("by")
        {
            Description = "The number to add, 1 by default. Use a negative number to subtract.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => WholeNumber.Read(result, "increment", long.MinValue, long.MaxValue),
        };
        var command = new Command(
            "increment", "Add to a key's integer value and print the sum. An absent key counts as 0. "
            + "The value must be an integer and nothing else, not even a final line break.");
        verb.AddTo(command);
        command.Arguments.Add(by);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments, (key, _) => Task.FromResult<KvRequest>(new Increment(key, arguments.GetValue(by) ?? 1)), WriteVerb.PrintAsync, cancellation));
        return command;
    }
}
