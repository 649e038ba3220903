using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Security;

/// <summary>The options that name a role's rights. Each has the name of its right in the HTTP API.</summary>
internal sealed class RightsOptions
{
    private readonly Option<string[]>[] _rights =
    [
        Right("--read", "Read, list and watch the keys"),
        Right("--write", "Write and delete the keys"),
        Right("--lock", "Use the locks"),
    ];

    private readonly Option<string[]>[] _parts =
    [
        Part("--read-journal", "Read this journal and its projections"),
        Part("--write-journal", "Change this journal and its projections"),
        Part("--read-collection", "Read this collection"),
        Part("--write-collection", "Change this collection"),
        Part("--read-queue", "Read this queue of reminders"),
        Part("--write-queue", "Change this queue of reminders"),
    ];

    private readonly Option<bool>[] _permissions =
    [
        new("--monitor") { Description = "See the cluster's status and metrics." },
        new("--operate") { Description = "Move shards, change groups, drain nodes and recover the cluster." },
        new("--backup")
        {
            Description = "Back up and restore. This also needs rights on all keys, or on the part to restore.",
        },
        new("--administer") { Description = "Manage users, roles and tokens." },
    ];

    private readonly Option<bool> _key64 = new("--key64")
    {
        Description = "The prefixes are given in base64url (RFC 4648 §5).",
    };

    public Command AddTo(Command command)
    {
        Array.ForEach<Option>([.. _rights, .. _parts, .. _permissions, _key64], command.Options.Add);
        return command;
    }

    public string[] Permissions(AccessCall call) => [.. _permissions.Where(call.Value).Select(WordOf)];

    public GrantDocument[] Grants(AccessCall call) =>
    [..
        from right in _rights
        from prefix in (call.Value(right) ?? []).Distinct()
        let bytes = prefix.Length == 0 ? [] : SharedOptions.KeyOf(prefix, call.Value(_key64)).Span.ToArray()
        select new GrantDocument { Prefix64 = new Base64Bytes(bytes), Rights = [WordOf(right)] },
        ..
        from option in _parts
        from name in (call.Value(option) ?? []).Distinct()
        let words = WordOf(option).Split('-')
        select new GrantDocument
        {
            Journal = words[1] == "journal" ? name : null,
            Collection = words[1] == "collection" ? name : null,
            Queue = words[1] == "queue" ? name : null,
            Rights = [words[0]],
        }
    ];

    private static Option<string[]> Part(string name, string action) => new(name)
    {
        Description = name.StartsWith("--write", StringComparison.Ordinal)
            ? $"{action}. A repair also needs the right to read it. May be repeated."
            : $"{action}. May be repeated.",
        HelpName = "name",
    };

    private static string WordOf(Option option) => option.Name.TrimStart('-');

    private static Option<string[]> Right(string name, string action) => new(name)
    {
        Description = $"{action} that begin with this prefix. There are no wildcards; '' means all. May be repeated.",
        HelpName = "prefix",
    };
}
