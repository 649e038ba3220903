using System.Text;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Extensions.DataProtection;

/// <summary>Keeps each element of the key ring in a key of its own.</summary>
/// <remarks>A failure is thrown, never taken for an empty ring: Data Protection would make a new key, and reject every
/// cookie. Nor is a value that cannot be read skipped, because it may be the revocation of a stolen key.</remarks>
internal sealed class KvXmlRepository(KvStore store) : IXmlRepository
{
    /// <remarks>Data Protection refuses a ring that has a key twice, as after a file was copied under two names.
    /// </remarks>
    public IReadOnlyCollection<XElement> GetAllElements() =>
    [
        .. BlockingCall.Run(() => store.ScanAsync<byte[]>("").ToListAsync().AsTask())
            .Select(Parse)
            .DistinctBy(element => element.ToString(SaveOptions.DisableFormatting)),
    ];

    /// <remarks>The friendly name need not be unique, so it cannot be the key.</remarks>
    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var text = element.ToString(SaveOptions.DisableFormatting);
        BlockingCall.Run(() => store.PutAsync($"{Guid.NewGuid():n}", text));
    }

    /// <summary>An XML declaration does not decide the encoding, because editors and shells convert a file without
    /// changing it.</summary>
    private XElement Parse(KvEntry<byte[]> entry)
    {
        try
        {
            return XElement.Parse(StrictText.Decode(entry.Value).TrimStart('\uFEFF').Trim());
        }
        catch (Exception failure) when (failure is XmlException or DecoderFallbackException)
        {
            var prefix = store.Options.Prefix is { } known ? TextKeys.TextOf(known.Bytes) : "";
            throw new KvValueException(
                $"The Data Protection key ring cannot be read, because the value of '{prefix}{entry.Key}' is not XML "
                + "in UTF-8, or in UTF-16 with a byte order mark. If it was a key or a revocation, store it again from "
                + $"its file or a backup. Otherwise delete it, and keep other data out of '{prefix}'.",
                failure);
        }
    }
}
