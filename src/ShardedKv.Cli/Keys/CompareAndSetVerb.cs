using System.Buffers.Text;
using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv cas</c>: prints the new revision; a failed condition has an exit code of its own.</summary>
internal static class CompareAndSetVerb
{
    public static Command Create()
    {
        var (verb, value, expiry) = (new StoreVerb(new WriteOptions()), new ValueInput(), new ExpiryOption());
        var revision = WholeNumber.Option<long>(
            "--if-revision",
            "Write only if the key is at this revision, as printed by put or 'get --with-revision'.", min: 0);
        var expected = new Option<string?>("--if-value")
        {
            Description = "Write only if the key has this value, given as UTF-8 text.",
            HelpName = "text",
        };
        var expected64 = new Option<string?>("--if-value64")
        {
            Description = "Write only if the key has this value, given in base64url.",
            HelpName = "base64url",
        };
        var absent = new Option<bool>("--if-absent") { Description = "Write only if the key does not exist." };
        var command = new Command(
            "cas",
            "Compare and set: set a key's value if a condition holds. Prints the new revision. "
            + "Exit code 9 if the condition fails.");
        verb.AddTo(command);
        value.AddTo(command);
        command.Options.Add(revision);
        command.Options.Add(expected);
        command.Options.Add(expected64);
        command.Options.Add(absent);
        expiry.AddTo(command);
        command.SetAction((arguments, cancellation) =>
        {
            var condition = Of(arguments.GetValue(revision), arguments.GetValue(expected), arguments.GetValue(expected64), arguments.GetValue(absent));
            var after = expiry.Read(arguments);
            return verb.AskAsync(
                arguments,
                async (client, with, holding) =>
                {
                    var key = verb.KeyOf(arguments);
                    await using var begun = await value.BeginAsync(arguments, cancellation).ConfigureAwait(false);
                    return await LargeValue.PutAsync(client, key, begun, new ObjectPut { Condition = condition, ExpiresAfter = after, Holding = holding }, with, cancellation).ConfigureAwait(false);
                },
                (_, reply) => WriteVerb.PrintAsync(reply),
                cancellation);
        });
        return command;
    }

    /// <exception cref="UsageException">None or several conditions, or one that is not of its form.</exception>
    private static Condition Of(long? revision, string? expected, string? expected64, bool absent) =>
        (revision, expected, expected64, absent) switch
        {
            ({ } number, null, null, false) => new IfRevision(new Revision(number)),
            (null, { } text, null, false) => new IfValue(Encoding.UTF8.GetBytes(text)),
            (null, null, { } text, false) => Base64Url.IsValid(text)
                ? new IfValue(Base64Url.DecodeFromChars(text))
                : throw new UsageException($"'{text}' is not base64url."),
            (null, null, null, true) => new IfAbsent(),
            _ => throw new UsageException(
                "Give exactly one of --if-revision, --if-value, --if-value64 and --if-absent."),
        };
}
