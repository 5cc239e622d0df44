<?xml version="1.0" encoding="UTF-8"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="orders" id="1" version="0"
                   byteOrder="littleEndian">
  <types>
    <composite name="messageHeader">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <type name="Symbol" primitiveType="char" length="8"/>
    <enum name="Side" encodingType="uint8">
      <validValue name="BUY">0</validValue>
      <validValue name="SELL">1</validValue>
    </enum>
  </types>
  <sbe:message name="Order" id="1">
    <field name="id" id="1" type="uint64"/>
    <field name="priceInCents" id="2" type="int64"/>
    <field name="symbol" id="3" type="Symbol"/>
    <field name="side" id="4" type="Side"/>
  </sbe:message>
</sbe:messageSchema>
