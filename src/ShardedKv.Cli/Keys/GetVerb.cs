using System.CommandLine;
using System.Globalization;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv get</c>: the value's bytes to standard output, nothing added; of several keys, or as JSON, a line each.</summary>
internal static class GetVerb
{
    public static Command Create()
    {
        var (verb, read) = (new StoreVerb(write: null), new ReadOptions());
        var revision = new Option<bool>("--with-revision")
        {
            Description = "Print the revision on its own line before the value, for use with 'cas --if-revision'.",
        };
        var expiry = new Option<bool>("--with-expiry")
        {
            Description = "Print the remaining TTL on its own line before the value, such as 599980ms or 'never'. "
                + "With --with-revision, the revision comes first.",
        };
        var more = new Argument<string[]>("more")
        {
            Description = "More keys to read. With several keys, each output line has a key, "
                + "a tab and its value, as in 'scan'.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var output = new Option<string?>("--output", "-o")
        {
            Description = "Write the value to this path. "
                + "An existing file is replaced only after the whole value has arrived, and keeps its mode. "
                + "Symbolic links are followed; pipes and devices are written to directly.",
            HelpName = "path",
        };
        var json = new Option<bool>("--json") { Description = "Print each key as a line of JSON, as 'scan --json' does." };
        var command = new Command(
            "get",
            "Print a key's value, byte for byte. Exit code 1 if the key is absent. "
            + "With several keys, prints those that were found and exits with the code of the first that was not.");
        verb.AddTo(command);
        read.AddTo(command);
        command.Options.Add(revision);
        command.Options.Add(expiry);
        command.Options.Add(json);
        command.Options.Add(output);
        command.Arguments.Add(more);
        command.SetAction((arguments, cancellation) => arguments.GetValue(more) is { Length: > 0 } || arguments.GetValue(json) ? ManyAsync(arguments, cancellation) : verb.AskAsync(
            arguments,
            (client, with, holding) => client.AskAsync(new Get(verb.KeyOf(arguments)) { Tier = read.Tier(arguments), Holding = holding }, with, cancellation),
            async (client, reply) =>
            {
                var found = (Found)reply;
                if (arguments.GetValue(revision))
                {
                    await Output.LineAsync(found.Revision.Value.ToString(CultureInfo.InvariantCulture)).ConfigureAwait(false);
                }

                if (arguments.GetValue(expiry))
                {
                    await Output.LineAsync(found.ExpiresIn is { } left ? string.Create(CultureInfo.InvariantCulture, $"{(long)left.TotalMilliseconds}ms") : "never").ConfigureAwait(false);
                }

                await LargeValue.GetAsync(client, verb.KeyOf(arguments), found, arguments.GetValue(output), cancellation).ConfigureAwait(false);
            },
            cancellation));
        return command;

        async Task<int> ManyAsync(ParseResult arguments, CancellationToken cancellation)
        {
            if (arguments.GetValue(output) is not null)
            {
                throw new UsageException("--output works only for a single key, without --json.");
            }

            if (arguments.GetValue(revision) || arguments.GetValue(expiry))
            {
                throw new UsageException(
                    "--with-revision and --with-expiry work only for a single key, without --json. "
                    + "The output of --json already includes revisions.");
            }

            var keys = verb.KeysOf(arguments, arguments.GetValue(more) ?? []);
            var shown = ExitCode.Ok;
            var code = await verb.RunAsync(
                arguments,
                _ => Task.FromResult<KvRequest>(new GetMany([.. keys]) { Tier = read.Tier(arguments) }),
                async reply => shown = await ManyKeys.PrintAsync(keys, (ManyAnswered)reply, arguments.GetValue(json)).ConfigureAwait(false),
                cancellation).ConfigureAwait(false);
            return code == 0 ? (int)shown : code;
        }
    }
}
