using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv delete</c>: deletes one key and prints the revision, or a range and prints the count.</summary>
internal sealed class DeleteVerb
{
    private readonly StoreVerb _verb = new(new WriteOptions(), hasKey: false) { QuotesNodes = true };
    private readonly Argument<string> _key = SharedOptions.Key();

    private readonly Option<bool> _key64 = new("--key64")
    {
        Description = "The key, --prefix, --from and --to are given in base64url (RFC 4648 §5).",
    };

    private readonly Option<string?> _prefix = Bound("--prefix", "Delete all keys with this prefix.");
    private readonly Option<string?> _from = Bound("--from", "Delete only this key and those after it.");
    private readonly Option<string?> _to = Bound("--to", "Delete only keys before this one.");
    private readonly Option<bool> _all = new("--all") { Description = "Delete every key in the store." };

    public static Command Create()
    {
        var verb = new DeleteVerb();
        verb._key.Arity = ArgumentArity.ZeroOrOne;
        var command = new Command(
            "delete",
            "Delete a key, or all keys in a range. For one key it prints the revision of the deletion, and the exit "
            + "code is 1 if the key is absent. With --prefix, --from, --to or --all it prints the number of deleted "
            + "keys, which can be 0. A range is deleted in steps, not atomically. "
            + "For millions of keys, give a longer --timeout.")
        {
            verb._key, verb._prefix, verb._from, verb._to, verb._all, verb._key64,
        };
        verb._verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb._verb.RunAsync(
            arguments, _ => Task.FromResult(verb.RequestOf(arguments)), WriteVerb.PrintAsync, cancellation));
        return command;
    }

    private static Option<string?> Bound(string name, string description) =>
        new(name) { Description = description, HelpName = "key" };

    /// <exception cref="UsageException">The arguments name no keys, or name them in several ways.</exception>
    private KvRequest RequestOf(ParseResult arguments)
    {
        var prefix = BoundOf(arguments, _prefix);
        var range = new KeyRange(BoundOf(arguments, _from), BoundOf(arguments, _to));
        var hasBound = prefix is not null || range != KeyRange.All;
        return (arguments.GetValue(_key), hasBound, arguments.GetValue(_all)) switch
        {
            ({ } key, false, false) => new Delete(SharedOptions.KeyOf(key, arguments.GetValue(_key64))),
            (null, true, false) => new DeleteRange(prefix is { } key ? range.Intersect(KeyRange.Prefix(key)) : range),
            (null, false, true) => DeleteRange.All,
            _ => throw new UsageException(
                "Give a key, a range (--prefix, --from, --to) or --all, but only one of them."),
        };
    }

    /// <summary>A variable that a script did not set leaves the bound empty, or makes the next option the bound.
    /// Both are refused.</summary>
    private Key? BoundOf(ParseResult arguments, Option<string?> option) => arguments.GetValue(option) switch
    {
        null => null,
        "" => throw new UsageException(
            $"{option.Name} is empty, so nothing was deleted. To delete every key, use --all."),
        var text when arguments.CommandResult.Command.Options.Any(other => other.Name == text) =>
            throw new UsageException($"{option.Name} needs a key, but is followed by the option {text}."),
        var text => SharedOptions.KeyOf(text, arguments.GetValue(_key64)),
    };
}
