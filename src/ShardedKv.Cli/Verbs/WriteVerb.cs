using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Verbs;

/// <summary>The verbs that write a value, or delete one, and print the new revision.</summary>
internal static class WriteVerb
{
    public static Command Append() => Create(
        "append",
        "Append to a key's value and print its new revision. An absent key counts as an empty value.",
        (key, value) => new Append(key, value));

    /// <summary>Prints the previous value's bytes instead.</summary>
    public static Command PutHash() => Create(
        "puthash",
        "Replace a key's value with a hash, to test exactly-once execution. The new value is the decimal 32-bit FNV-1a "
        + "hash of the previous value followed by the given one. Prints the previous value.",
        (key, value) => new PutHash(key, value));

    public static Command Delete()
    {
        var verb = new StoreVerb(new WriteOptions());
        var command = new Command(
            "delete", "Delete a key and print the revision of the deletion. Exit code 1 if the key is absent.");
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments, (key, _) => Task.FromResult<KvRequest>(new Delete(key)), PrintAsync, cancellation));
        return command;
    }

    public static Task PrintAsync(KvReply reply) => reply switch
    {
        Done done => Output.LineAsync(done.Revision.Value.ToString(CultureInfo.InvariantCulture)),
        Counted counted => Output.LineAsync(counted.Value.ToString(CultureInfo.InvariantCulture)),
        Replaced replaced => Output.BytesAsync(replaced.Previous),
        _ => throw new InvalidOperationException("Unexpected reply to a write."),
    };

    private static Command Create(string name, string description, Func<Key, ReadOnlyMemory<byte>, KvRequest> request)
    {
        var (verb, value) = (new StoreVerb(new WriteOptions()), new ValueInput());
        var command = new Command(name, description);
        verb.AddTo(command);
        value.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments,
            async (key, token) => request(key, await value.ReadAsync(arguments, token).ConfigureAwait(false)),
            PrintAsync,
            cancellation));
        return command;
    }
}
