using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Http.Json;

/// <summary>Reads an object of a request into its document type, and says exactly what is wrong with it.</summary>
/// <remarks>The serializer's own errors name .NET types and byte positions, which do not help an HTTP client.</remarks>
internal sealed class DocumentReader<T>
    where T : class
{
    /// <summary>The member that selects the reader. Messages do not list it.</summary>
    private const string Selector = "op";

    private readonly JsonTypeInfo<T> _type;
    private readonly string _owner;
    private readonly string[] _listed;
    private readonly string[] _unlisted;
    private readonly JsonPropertyInfo[] _read;

    // The names of _read, and then those of _unlisted.
    private readonly byte[][] _utf8Names;

    /// <param name="owner">What messages call the object, such as "a put".</param>
    /// <param name="members">The members that the object may have; null for all that its type has.</param>
    public DocumentReader(JsonTypeInfo<T> type, string owner, IEnumerable<JsonPropertyInfo>? members = null)
    {
        var all = (members ?? type.Properties).ToArray();
        (_type, _owner) = (type, owner);
        _read = [.. all.Where(member => member.Name != Selector && !FieldAttribute.Of(member)!.IsIgnored)];
        _listed = [.. _read.Select(member => member.Name)];
        _unlisted = [.. all.Except(_read).Select(member => member.Name)];
        _utf8Names = [.. _listed.Concat(_unlisted).Select(Encoding.UTF8.GetBytes)];
    }

    /// <exception cref="FormatException">The object has an unknown member, or one of the wrong type.</exception>
    public T Read(JsonFields fields)
    {
        fields.MustBeObject();
        Span<bool> isPresent = stackalloc bool[_utf8Names.Length];
        foreach (var field in fields.Element.EnumerateObject())
        {
            var place = PlaceOf(field);
            isPresent[place >= 0 ? place : throw fields.Unknown(field, _owner, _listed)] = true;
        }

        var document = _type.CreateObject!();
        for (var place = 0; place < _read.Length; place++)
        {
            if (isPresent[place])
            {
                _read[place].Set!(document, ValueOf(fields, _read[place]));
            }
        }

        return document;
    }

    /// <returns>-1 for an unknown member.</returns>
    private int PlaceOf(JsonProperty field)
    {
        var place = _utf8Names.Length - 1;
        while (place >= 0 && !field.NameEquals(_utf8Names[place]))
        {
            place--;
        }

        return place;
    }

    private static object? ValueOf(JsonFields fields, JsonPropertyInfo member) => member.PropertyType switch
    {
        var type when type == typeof(Utf8Text) => fields.Utf8(member.Name),
        var type when type == typeof(Base64Bytes) => fields.Base64(member.Name),
        var type when type == typeof(long?) => fields.Number(member.Name),
        var type when type == typeof(bool?) => fields.Flag(member.Name),
        var type when type == typeof(string) => fields.Text(member.Name),
        var type => throw new NotSupportedException($"The member {member.Name} has the unsupported type {type}."),
    };
}
