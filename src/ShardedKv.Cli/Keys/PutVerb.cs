using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv put</c>: sets a key, or several, and prints the new revisions.</summary>
internal sealed class PutVerb
{
    private readonly StoreVerb _verb = new(new WriteOptions());
    private readonly ValueInput _value = new();
    private readonly ExpiryOption _expiry = new();

    private readonly Argument<string[]> _more = new("more")
    {
        Description = "More keys, each followed by its value.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static Command Create()
    {
        var verb = new PutVerb();
        var command = new Command(
            "put",
            "Set a key's value and print its new revision. "
            + "A file can have any size; run the command again to resume an interrupted upload. "
            + "To set several keys, give KEY VALUE KEY VALUE, or use 'put-many' to read them from a file.");
        verb._verb.AddTo(command);
        verb._value.AddTo(command);
        command.Arguments.Add(verb._more);
        verb._expiry.AddTo(command);
        command.SetAction(verb.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var more = (arguments.GetValue(_more) ?? []).Chunk(2).ToArray();
        if (more.Length == 0)
        {
            return await _verb.AskAsync(
                arguments,
                async (client, with, holding) =>
                {
                    var (key, expiry) = (_verb.KeyOf(arguments), _expiry.Read(arguments));
                    await using var value = await _value.BeginAsync(arguments, cancellation).ConfigureAwait(false);
                    return await LargeValue.PutAsync(client, key, value, new ObjectPut { ExpiresAfter = expiry, Holding = holding }, with, cancellation).ConfigureAwait(false);
                },
                (_, reply) => WriteVerb.PrintAsync(reply),
                cancellation).ConfigureAwait(false);
        }

        if (more[^1] is [var alone])
        {
            throw new UsageException($"The key '{alone}' has no value. To set several keys, give KEY VALUE KEY VALUE.");
        }

        var keys = _verb.KeysOf(arguments, more.Select(pair => pair[0]));
        var failed = ExitCode.Ok;
        var code = await _verb.RunAsync(
            arguments,
            async token =>
            {
                byte[][] values = [await _value.ReadAsync(arguments, token).ConfigureAwait(false), .. more.Select(pair => Encoding.UTF8.GetBytes(pair[1]))];
                return new PutMany([.. keys.Zip(values, (key, value) => new Put(key, value) { ExpiresAfter = _expiry.Read(arguments) })]);
            },
            async reply =>
            {
                var replies = ((ManyAnswered)reply).Replies;
                foreach (var done in replies.OfType<Done>())
                {
                    await WriteVerb.PrintAsync(done).ConfigureAwait(false);
                }

                failed = await ManyKeys.NameFailedAsync([.. keys.Zip(replies)]).ConfigureAwait(false);
            },
            cancellation).ConfigureAwait(false);
        return code == 0 ? (int)failed : code;
    }
}
