using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Compares a message with the copy that its serializer returns.</summary>
/// <remarks><c>Equals</c> alone would refuse most classes, and every record with a list. So values that it does not
/// accept are compared member by member, and collections by their elements whatever their types.</remarks>
internal sealed class MessageComparison
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, Member[]> Members = new();

    /// <summary>The sent objects that are being compared now, so that a cycle ends.</summary>
    private readonly HashSet<object> _open = new(ReferenceEqualityComparer.Instance);

    /// <returns>Such as <c>Order.Lines[].Price</c>, or null if the copy is equal.</returns>
    public static string? FirstDifference(object sent, object? copy) =>
        new MessageComparison().Difference(sent, copy) is { } path ? sent.GetType().Name + path : null;

    private string? Difference(object? sent, object? copy)
    {
        if (Equals(sent, copy) || (sent, copy) is (IActorRef, IActorRef) or (Delegate, _)
            || sent?.GetType().Name == "Lazy`1")
        {
            return null;
        }

        if (sent is null or string or Enum or Type or decimal or Guid or DateTime or DateTimeOffset or TimeSpan
            || copy is null or string || sent.GetType().IsPrimitive)
        {
            return "";
        }

        if (!_open.Add(sent))
        {
            return null;
        }

        var difference = (sent, copy) switch
        {
            (IEnumerable one, IEnumerable other) => OfElements(one, other),
            _ when sent.GetType() != copy.GetType() => "",
            (Exception one, Exception other) => Difference(one.Message, other.Message),
            (ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceEqual(other.Span) ? null : "",
            _ => Members.GetOrAdd(sent.GetType(), MembersOf)
                .Select(one => Difference(one.Of(sent), one.Of(copy)) is { } path ? $".{one.Name}{path}" : null)
                .FirstOrDefault(path => path is not null),
        };
        _open.Remove(sent);
        return difference;
    }

    private string? OfElements(IEnumerable sent, IEnumerable copy)
    {
        if ((sent, copy) is (byte[] bytes, byte[] copied))
        {
            return bytes.AsSpan().SequenceEqual(copied) ? null : "[]";
        }

        var (elements, left) = (sent.Cast<object?>().ToList(), new LinkedList<object?>(copy.Cast<object?>()));
        if (elements.Count != left.Count)
        {
            return ".Count";
        }

        var isUnordered = sent is IDictionary || Array.Exists(sent.GetType().GetInterfaces(), IsUnordered);
        foreach (var element in elements)
        {
            var match = left.First;
            while (Difference(element, match!.Value) is { } path)
            {
                if (!isUnordered || (match = match!.Next) is null)
                {
                    return $"[]{path}";
                }
            }

            left.Remove(match!);
        }

        return null;
    }

    private static bool IsUnordered(Type contract) =>
        contract.Name is "ISet`1" or "IReadOnlySet`1" or "IReadOnlyDictionary`2" or "IProducerConsumerCollection`1";

    /// <summary>The state that a receiver can see. A private field that can change does not count, because it is often
    /// a cache.</summary>
    private static Member[] MembersOf(Type type)
    {
        List<Member> members = [];
        for (var owner = type; owner is not null; owner = owner.BaseType)
        {
            foreach (var field in owner.GetFields(Declared))
            {
                var name = field.Name.Split('>')[0].TrimStart('<', '_');
                var property = Array.Find(owner.GetProperties(Declared), one =>
                    one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                    && one.GetMethod is { IsPublic: true } getter && getter.GetParameters().Length == 0);
                var counts = property is not null || field.IsPublic || field.IsInitOnly
                    || field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal);
                if (counts && !IsIgnored(field) && !IsIgnored(property))
                {
                    // A getter fills a cache, but that of a library's type may also throw.
                    var usesGetter = property is not null && owner.Assembly != typeof(object).Assembly;
                    members.Add(new(property?.Name ?? name, usesGetter ? property!.GetValue : field.GetValue));
                }
            }
        }

        return [.. members];
    }

    /// <summary>Whether an attribute such as <c>JsonIgnore</c> leaves the member out on purpose.</summary>
    private static bool IsIgnored(MemberInfo? member) => member is not null && Array.Exists(
        member.GetCustomAttributes(inherit: false),
        one => one is NonSerializedAttribute || one.GetType().Name.Contains("Ignore", StringComparison.Ordinal));

    private sealed record Member(string Name, Func<object, object?> Of);
}
