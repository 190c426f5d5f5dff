// The endpoint serves this file from the library's jar.
export { default } from 'uplot';
