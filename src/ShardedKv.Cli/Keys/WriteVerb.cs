using System.Globalization;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary>The verbs that follow from the declarations of operations, and how any write prints its result.</summary>
internal static class WriteVerb
{
    /// <summary>A verb for each operation whose declaration asks for one.</summary>
    public static IEnumerable<Command> Declared() =>
        RequestTypes.Operations.Where(type => type.VerbHelp is not null).Select(Create);

    public static Task PrintAsync(KvReply reply) => reply switch
    {
        Done done => Output.LineAsync(done.Revision.Value.ToString(CultureInfo.InvariantCulture)),
        Counted counted => Output.LineAsync(counted.Value.ToString(CultureInfo.InvariantCulture)),
        RangeDeleted deleted => Output.LineAsync(deleted.Count.ToString(CultureInfo.InvariantCulture)),
        Replaced replaced => Output.BytesAsync(replaced.Previous),
        _ => throw new InvalidOperationException("Unexpected reply to a write."),
    };

    private static Command Create(RequestType type)
    {
        var verb = new StoreVerb(new WriteOptions());
        var input = type.Has(OperandKinds.Value) ? new ValueInput() : null;
        var command = new Command(type.Name, type.VerbHelp);
        verb.AddTo(command);
        input?.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments,
            async (key, token) => type.Create!(key, input is null
                ? default
                : new Operands(await input.ReadAsync(arguments, token).ConfigureAwait(false))),
            PrintAsync,
            cancellation));
        return command;
    }
}
