using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Checks the values in an administrator's request. Each method throws a <see cref="RefusalException"/> that
/// says what is wrong.</summary>
internal static class AccessInput
{
    public const int NameCharactersMax = AccessState.NameCharactersMax;
    public const int PasswordCharactersMax = 1_024;
    private const int PasswordCharactersMin = 8;

    private static RefusalException NoSubject => RefusalException.Malformed(
        "A grant needs either `prefix` or `prefix64`, or one of `journal`, `collection` and `queue`. The empty prefix "
        + "covers all keys.");

    public static string Name(string name) =>
        AccessState.IsName(name)
            ? name
            : throw RefusalException.Malformed(
                $"'{QuotedText.Excerpt(name)}' is not a valid name. Use 1 to {NameCharactersMax} ASCII letters, digits "
                + "and the characters ._@-, and begin with a letter or a digit.");

    public static string Password(string password) =>
        password.Length is >= PasswordCharactersMin and <= PasswordCharactersMax
            ? password
            : throw RefusalException.Malformed(
                $"A password must have {PasswordCharactersMin} to {PasswordCharactersMax} characters.");

    public static string Text(string text, string member, int charactersMax) =>
        text.Length > 0 && text.Length <= charactersMax && !text.Any(char.IsControl)
            ? text
            : throw RefusalException.Malformed(
                $"`{member}` must have 1 to {charactersMax} characters, and no control characters.");

    /// <returns>The limit after the change; null for none.</returns>
    public static int? RateLimit(int? given, int? before) => given switch
    {
        null => before,
        0 => null,
        > 0 => given,
        _ => throw RefusalException.Malformed("`rateLimit` must not be negative. Use 0 to remove the limit."),
    };

    /// <summary>An absent list is an empty one.</summary>
    public static T[] Items<T>(T[]? list)
        where T : class =>
        list?.Any(item => item is null) == true
            ? throw RefusalException.Malformed("A list must not contain null.")
            : list ?? [];

    public static Permissions Permissions(string[]? words) =>
        Flags(words, Core.Security.Permissions.All).Aggregate(Core.Security.Permissions.None, (all, one) => all | one);

    public static Grant Grant(GrantDocument document)
    {
        var part = PartOf(document);
        ReadOnlyMemory<byte> prefix = part?.GrantOf(KeyRights.None).Prefix ?? [];
        if (part is null
            ? document.Prefix is null == document.Prefix64 is null
            : document.Prefix is not null || document.Prefix64?.Bytes.Span.SequenceEqual(prefix.Span) == false)
        {
            throw NoSubject;
        }

        prefix = BytesJson.Join(document.Prefix, document.Prefix64) ?? prefix;
        var rights = Flags(document.Rights, KeyRights.All).Aggregate(KeyRights.None, (all, one) => all | one);
        return prefix.Length <= Key.BytesMax && rights != KeyRights.None
            ? new Grant(prefix.ToArray(), rights)
            : throw RefusalException.Malformed(
                $"A grant needs at least one right, and a prefix of at most {Key.BytesMax} bytes.");
    }

    /// <summary>The names that the HTTP API has for the flags that are set.</summary>
    public static string[] WordsOf<T>(T flags)
        where T : struct, Enum =>
    [
        .. Enum.GetValues<T>()
            .Where(flag => int.IsPow2(Convert.ToInt32(flag, CultureInfo.InvariantCulture)) && flags.HasFlag(flag))
            .Select(flag => flag.ToString().ToLowerInvariant()),
    ];

    private static DataPart? PartOf(GrantDocument document)
    {
        try
        {
            return (document.Journal, document.Collection, document.Queue) switch
            {
                (null, null, null) => null,
                ({ } name, null, null) => DataPart.Journal(name),
                (null, { } name, null) => DataPart.Collection(name),
                (null, null, { } name) => DataPart.Queue(name),
                _ => throw NoSubject,
            };
        }
        catch (ArgumentException invalid)
        {
            throw RefusalException.Malformed(invalid);
        }
    }

    private static IEnumerable<T> Flags<T>(string[]? words, T all)
        where T : struct, Enum =>
        Items(words).Select(word => WordsOf(all).Contains(word, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(word, ignoreCase: true)
            : throw RefusalException.Malformed(
                $"'{QuotedText.Excerpt(word)}' is unknown. The choices are {QuotedText.Listed(WordsOf(all))}."));
}
